# Installs what the stages of .ci/run need, into the system or artifacts/. Sourced from the root of the checkout.

readonly compiler_packages="clang zlib1g-dev cmake make pkg-config libssl-dev"
readonly packaging_packages="util-linux iproute2 mount sudo curl busybox jq openssl tini unzip bind9-dnsutils"
readonly test_packages="$packaging_packages python3-consul python3-yaml golang-go golang-github-hashicorp-yamux-dev
    golang-github-hashicorp-net-rpc-msgpackrpc-dev golang-github-hashicorp-go-msgpack-dev golang-github-hashicorp-raft-dev
    serf e2fsprogs iptables dnsmasq-base unbound haproxy chromium"
# Packaged daemons that the tests start themselves.
readonly daemons="unbound haproxy nginx prometheus"

# install_debian PACKAGE...: needs root only if a package is missing.
install_debian() {
    local package missing=() sudo=
    for package; do
        dpkg -s "$package" >/dev/null 2>&1 || missing+=("$package")
    done
    [ ${#missing[@]} -eq 0 ] && return 0
    [ "$(id -u)" -eq 0 ] || sudo=sudo
    $sudo apt-get update -q || return 1
    $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "${missing[@]}" || return 1
    # Debian starts a daemon when it installs the package. Daemons that were installed before are left alone.
    [ -d /run/systemd/system ] || return 0
    for package in "${missing[@]}"; do
        [[ " $daemons " != *" $package "* ]] || $sudo systemctl disable --now "$package" || return 1
    done
}

# Debian's Node.js is too old.
install_npm() {
    [[ $(node --version 2>/dev/null) =~ ^v([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge 26 ] && return 0
    [ -d artifacts/nodejs/bin ] || micromamba create -y -q -p "$PWD/artifacts/nodejs" -c conda-forge nodejs=26 ||
        { echo "install Node.js 26 or later, or micromamba"; return 1; }
    PATH=$PWD/artifacts/nodejs/bin:$PATH
}

# install_conda VARIABLE FOLDER PACKAGE...: installs a peer, unless its variable already names one.
install_conda() {
    local variable=$1 folder=$PWD/artifacts/$2
    shift 2
    [ -n "${!variable:-}" ] || [ -d "$folder/bin" ] && return 0
    command -v micromamba >/dev/null || { echo "micromamba is not installed: the tests that need $variable are skipped"; return 0; }
    micromamba create -y -q -p "$folder" -c conda-forge "$@" || { rm -rf "$folder"; return 1; }
}

# The third-party programs of the long suites.
install_peers() {
    install_debian $test_packages && install_npm || return 1
    # Debian lacks grpcurl, and its grpcio is too old.
    install_conda CONSUL_FAST_PEER_GRPCURL grpcurl grpcurl=1.9.3 || return 1
    install_conda CONSUL_FAST_PEER_GRPCIO grpcio python=3.12 grpcio=1.80.0 || return 1
    # conda-forge has no Consul 1.10, and this version only for some architectures.
    install_conda CONSUL_FAST_PEER_CONSUL peers consul=1.7.3 || echo "Consul is not available: the tests beside it are skipped"
    # A gRPC client with xDS support, whose package also contains Envoy's API definitions.
    install -D -t artifacts/node tests/Interop/Node/package{,-lock}.json || return 1
    npm ci --prefix artifacts/node --ignore-scripts --no-audit --no-fund
}

# The third-party programs of tests/Interop/Programs.
install_programs() {
    install_debian nginx prometheus &&
        install_conda CONSUL_FAST_PEER_PROGRAMS programs \
            nomad=1.11.3 vault=2.0.1 traefik=3.7.1 prometheus=2.34.0 moto=5.1.22 kubernetes-server=1.34.3 etcd=3.4.16
}

# The path must be absolute, because the tests run in other directories.
require_consul() {
    local program=${CONSUL_FAST_PEER_CONSUL:-} version=
    [[ $program != /* ]] || version=$("$program" version)
    [[ $version == "Consul v1.10."* && $version != *Consul.Fast* ]] && return 0
    echo "CONSUL_FAST_PEER_CONSUL is \"$program\"; set it to the absolute path of a Consul 1.10 binary"
    return 1
}

# Prints VARIABLE=PATH for each installed peer that the environment does not already name.
list_peers() {
    local variable path
    while read -r variable path; do
        [ -n "${!variable:-}" ] || [ ! -e "artifacts/$path" ] || echo "$variable=$PWD/artifacts/$path"
    done <<'PEERS'
CONSUL_FAST_PEER_PROGRAMS programs/bin
CONSUL_FAST_PEER_GRPCURL grpcurl/bin/grpcurl
CONSUL_FAST_PEER_GRPCIO grpcio/bin/python
CONSUL_FAST_PEER_CONSUL peers/bin/consul
CONSUL_FAST_PEER_NODE_MODULES node/node_modules
CONSUL_FAST_PEER_RELEASES releases
PEERS
}

# compile_release COMMIT KIND ARCHIVE: compiles outside the checkout, away from its build settings. KIND is jit or native.
# The installed SDK compiles a release for an earlier .NET too. Its JIT build then runs on the installed runtime.
compile_release() (
    source=$(mktemp -d) || exit 1
    trap 'rm -rf "$source"' EXIT
    options=("$source/src/Daemon" -c Release -v quiet -clp:NoSummary -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false)
    git archive "$1" | tar -x -C "$source" --exclude=global.json || exit 1
    if [ "$2" = native ]; then
        echo "$1: compiling the native binary, which takes five to ten minutes"
        install_debian $compiler_packages && dotnet publish "${options[@]}" --use-current-runtime -o "$source/published" &&
            tar -czf "$3" -C "$source/published" consul-fast
    else
        dotnet build "${options[@]}" -p:PublishAot=false -p:RollForward=Major &&
            tar -czf "$3" -C "$source"/src/Daemon/bin/Release/net* .
    fi
)

# store_in_cache FILE DESTINATION: a concurrent reader sees either the whole file or none.
store_in_cache() (
    mkdir -p "${2%/*}" && partial=$(mktemp "$2.XXXXXX") || exit 1
    trap 'rm -f "$partial"' EXIT
    cp "$1" "$partial" && mv -fT "$partial" "$2"
)

# install_release COMMIT KIND FOLDER: unpacks the cached build into FOLDER/COMMIT. Compiles the commit if that archive is missing or damaged.
install_release() (
    [ ! -d "$3/$1" ] || exit 0
    key=$(git rev-parse "$1")-$2-$(uname -m)-$(dotnet --version) || exit 1
    cached=${XDG_CACHE_HOME:-~/.cache}/consul-fast/releases/$key.tar.gz
    mkdir -p "$3" && staging=$(mktemp -d artifacts/release.XXXXXX) || exit 1
    trap 'rm -rf "$staging"' EXIT
    archive=$staging/build.tar.gz
    if [ -f "$cached" ] && cp "$cached" "$archive" && gzip --test "$archive"; then
        echo "$1: using $cached"
    else
        compile_release "$1" "$2" "$archive" || exit 1
        store_in_cache "$archive" "$cached" || echo "cannot write $cached: the next clone compiles $1 again"
    fi
    mkdir "$staging/build" && tar -xzf "$archive" --no-same-owner -C "$staging/build" || exit 1
    # A concurrent run may have finished first.
    mv -T "$staging/build" "$3/$1" || [ -d "$3/$1" ]
)

# Creates artifacts/releases/COMMIT/consul-fast, for rolling upgrades.
build_newest_release() {
    local commit
    commit=$(awk '/^[^#]/ { commit = $1 } END { print commit }' .ci/releases.txt)
    git cat-file -e "$commit" 2>/dev/null || { echo "the git history lacks $commit: the rolling upgrades are skipped"; return 0; }
    install_release "$commit" jit artifacts/releases
}
