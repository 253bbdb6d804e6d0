# Runs the steps of .ci/run, and counts their results. A test counts as one result, and so does any other step.

passed=0
failed=0
background_job=
background_folder=
# The cost of each step, and the TRX files of each suite.
readonly results=$PWD/artifacts/results/$(date -u +%Y%m%dT%H%M%S)

# Appends the input to the failures that are repeated at the end, where a truncated log still has them.
note_failure() {
    cut -c 1-300 >>"$results/failures.txt"
}

# Prints the CPU seconds that the whole machine has used since it started.
read_machine_cpu() {
    awk -v ticks="$(getconf CLK_TCK)" '$1 == "cpu" { printf "%.0f\n", ($2 + $3 + $4 + $7 + $8) / ticks }' /proc/stat
}
readonly initial_machine_cpu=$(read_machine_cpu)

# measure TITLE COMMAND...: the command is a program, or a function of tasks.sh.
measure() {
    mkdir -p "$results" && .ci/measure "$results/steps.tsv" "$1" bash -uo pipefail -c '. .ci/tasks.sh && "$@"' .ci/run "${@:2}"
}

# Prints a step's title, output and duration, and returns its status.
run_timed() {
    local title=$1 begin=$SECONDS
    shift
    echo "=== $title"
    if measure "$title" "$@"; then
        echo "--- $title: ok, $((SECONDS - begin)) s"
    else
        echo "--- $title: FAILED, $((SECONDS - begin)) s"
        note_failure <<<"step: $title"
        return 1
    fi
}

count_result() {
    if [ "$1" -eq 0 ]; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
    return "$1"
}

# step TITLE COMMAND...
step() {
    run_timed "$@"
    count_result $?
}

# start_background COMMAND...: the command's steps run beside the following ones, until await_background prints their output and returns
# the command's status. Only one such command runs at a time.
start_background() {
    await_background
    background_folder=$(mktemp -d)
    (
        passed=0 failed=0
        trap 'echo "$passed $failed" >"$background_folder/counts"' EXIT
        "$@"
    ) >"$background_folder/log" 2>&1 &
    background_job=$!
}

await_background() {
    [ -n "$background_job" ] || return 0
    local status=0 more_passed=0 more_failed=0
    wait "$background_job" || status=1
    background_job=
    cat "$background_folder/log"
    read -r more_passed more_failed <"$background_folder/counts"
    rm -rf "$background_folder"
    passed=$((passed + more_passed))
    # A killed job has counted no failure.
    failed=$((failed + (more_failed > status ? more_failed : status)))
    return $status
}

# run_tests SUITE RUNS COMMAND...: adds up the summary lines of that many test runs.
run_tests() {
    local suite=$1 expected=$2 log status counts begin=$SECONDS
    shift 2
    log=$(mktemp)
    echo "=== $*"
    CONSUL_FAST_TEST_RESULTS=$results/$suite measure "suite $suite" "$@" 2>&1 | tee "$log"
    status=${PIPESTATUS[0]}
    counts=$(sed -nE 's/^(Passed|Failed|Skipped)! +- Failed: +([0-9]+), Passed: +([0-9]+), Skipped: +([0-9]+),.*/\2 \3 \4/p' "$log" \
        | awk '{ failed += $1; passed += $2; skipped += $3; runs++ } END { print failed + 0, passed + 0, runs + 0, skipped + 0 }')
    set -- $counts
    failed=$((failed + $1))
    passed=$((passed + $2))
    grep -E -A 40 '^  Failed ' "$log" | note_failure
    if { [ "$status" -ne 0 ] && [ "$1" -eq 0 ]; } || [ "$3" -lt "$expected" ]; then
        note_failure <<<"suite $suite: exit code $status after $((SECONDS - begin)) s; $3 of $expected test runs gave a result"
        grep -E 'Abort|Long Running Test' "$log" | tail -n 10 | note_failure
        failed=$((failed + 1))
    fi
    rm -f "$log"
    echo "--- $2 passed, $1 failed, $4 skipped, $((SECONDS - begin)) s"
}

# finish [OPTION OF .ci/report...]
finish() {
    await_background
    .ci/report "$results" $(($(read_machine_cpu) - initial_machine_cpu)) $SECONDS "$@" || failed=$((failed + 1))
    [ ! -s "$results/failures.txt" ] || { echo "=== failures" && cat "$results/failures.txt"; }
    echo "total: $SECONDS s"
    echo "$passed passed, $failed failed"
    [ "$failed" -eq 0 ]
    exit
}
