# Runs the steps of .ci/run, and counts their results. A test counts as one result, and so does any other step.

passed=0
failed=0
# The message and the top of the stack trace of each failed test. They are repeated at the end, where a truncated log still has them.
failures=
background_job=
background_log=

# Prints a step's title, output and duration, and returns its status.
run_timed() {
    local title=$1 begin=$SECONDS
    shift
    echo "=== $title"
    if "$@"; then
        echo "--- $title: ok, $((SECONDS - begin)) s"
    else
        echo "--- $title: FAILED, $((SECONDS - begin)) s"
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

# Starts a step that runs beside the following ones, until await_step prints its output. Only one runs at a time.
start_step() {
    await_step
    background_log=$(mktemp)
    run_timed "$@" >"$background_log" 2>&1 &
    background_job=$!
}

await_step() {
    [ -n "$background_job" ] || return 0
    local status=0
    wait "$background_job" || status=1
    cat "$background_log"
    rm -f "$background_log"
    background_job=
    count_result $status
}

# run_tests RUNS COMMAND...: adds up the summary lines of that many test runs.
run_tests() {
    local expected=$1 log status counts begin=$SECONDS
    shift
    log=$(mktemp)
    echo "=== $*"
    "$@" 2>&1 | tee "$log"
    status=${PIPESTATUS[0]}
    counts=$(sed -nE 's/^(Passed|Failed|Skipped)! +- Failed: +([0-9]+), Passed: +([0-9]+),.*/\2 \3/p' "$log" \
        | awk '{ failed += $1; passed += $2; runs++ } END { print failed + 0, passed + 0, runs + 0 }')
    grep -qE '^  Failed ' "$log" && failures+=$'\n'$(grep -E -A 20 '^  Failed ' "$log" | cut -c 1-300)
    rm -f "$log"
    set -- $counts
    failed=$((failed + $1))
    passed=$((passed + $2))
    [ "$status" -eq 0 ] || [ "$1" -gt 0 ] || failed=$((failed + 1))
    if [ "$3" -lt "$expected" ]; then
        echo "--- only $3 of $expected test runs gave a result"
        failed=$((failed + 1))
    fi
    echo "--- $2 passed, $1 failed, $((SECONDS - begin)) s"
}

finish() {
    await_step
    [ -z "$failures" ] || printf '=== failed tests%s\n' "$failures"
    echo "total: $SECONDS s"
    echo "$passed passed, $failed failed"
    [ "$failed" -eq 0 ]
    exit
}
