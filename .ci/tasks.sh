# The functions that a step of .ci/run can call. Each step sources this file in its own shell, from the root of the checkout.
. .ci/dependencies.sh

readonly runtime="linux-$(uname -m | sed -e s/x86_64/x64/ -e s/aarch64/arm64/)"
readonly binary=artifacts/publish/consul-fast
# Empty on architectures without a static binary.
readonly static_binary=$([ "$runtime" != linux-x64 ] || echo artifacts/static/consul-fast)
readonly size_limit=$((72 * 1024 * 1024))

# Style rules are errors of the build; what it does not see is white space.
check_sources() {
    local status=0
    dotnet format whitespace --folder . --verify-no-changes --exclude artifacts || status=1
    .ci/lint || status=1
    return $status
}

# build [PROJECT]
build() {
    dotnet build "${1:-Consul.Fast.sln}" -c Release -v quiet -clp:NoSummary
}

build_with_analyzers() {
    CI=true build
}

# Must follow a build, whose assembly it reuses. Compiler and trimming warnings are errors. The native compiler runs once.
publish() {
    rm -rf artifacts/publish
    install_debian $compiler_packages &&
        dotnet publish src/Daemon -c Release -r "$runtime" -o artifacts/publish -p:ReuseDaemonAssembly=true -v quiet -clp:NoSummary ||
        return 1
    [ -z "$static_binary" ] || ReuseDaemonAssembly=true dotnet msbuild packaging/linux.proj -t:Static -v:quiet -nologo
}

check_size() {
    local file size
    for file in $binary $static_binary; do
        size=$(stat -c %s "$file") || return 1
        echo "$file: $size bytes, limit $size_limit"
        [ "$size" -le $size_limit ] || return 1
    done
}

prepare_suites() {
    install_peers && build_newest_release
}

prepare_release_suites() {
    install_programs && prepare_suites
}

test_systemd() {
    install_debian systemd procps && .ci/systemd
}

# Must follow a build.
fuzz() {
    install_debian util-linux iproute2 && dotnet run -c Release --no-build --project tests/Fuzz -- run --minutes 10
}
