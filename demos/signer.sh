#!/bin/sh
# Four owners make a key, sign with it, and replace a lost host. All hosts run on this machine.
#
# It shows each command, works in a directory of its own, and ends with 1 at a step that fails.
set -eu
program=$(command -v "${COALITION:-coalition}") || {
    echo "signer.sh: coalition was not found: add its folder to PATH, or put its path in COALITION" >&2
    exit 1
}
program=$(realpath "$program")
folder=$(mktemp -d)
port=$((20000 + $$ % 1000 * 10))
number=0

finish() {
    for file in ./*.pid; do
        [ ! -e "$file" ] || kill "$(cat "$file")" || true
    done
    wait
    rm -rf "$folder"
}
trap finish EXIT
trap 'exit 1' INT TERM
cd "$folder"

step() {
    number=$((number + 1))
    printf '\n%d. %s\n' "$number" "$1"
}

fail() {
    echo "signer.sh: step $number failed: $1" >&2
    exit 1
}

# Leaves what the command printed in $said.
coalition() {
    echo "   \$ coalition $*"
    status=0
    said=$("$program" "$@" 2>&1) || status=$?
    echo "$said" | sed 's/^/     /'
    return "$status"
}

# start OWNER ARGUMENT...
start() {
    owner=$1
    shift
    echo "   \$ coalition host start $* &"
    "$program" host start "$@" --foreground >"$owner.log" 2>&1 &
    echo $! >"$owner.pid"
    for _ in $(seq 600); do
        "$program" host agree "$owner" --list >/dev/null 2>&1 && return
        sleep 0.1
    done
    fail "waited a minute for $owner: $(cat "$owner.log")"
}

stop() {
    kill "$(cat "$1.pid")"
    wait "$(cat "$1.pid")" || true
    rm "$1.pid"
}

# Whoever signs, the first file's key verifies it.
sign() {
    coalition signer request "$1" --text "$2" --key operator.key --timeout 60
    coalition signer verify vault.toml --text "$2" --signature "$said"
}

step "Four owners each make a host, and one of them writes the signer's file."
for owner in north south east west; do
    port=$((port + 1))
    echo "   \$ coalition host init 127.0.0.1:$port --name $owner --dir $owner >$owner.host"
    "$program" host init "127.0.0.1:$port" --name "$owner" --dir "$owner" >"$owner.host" 2>"$owner.log" ||
        fail "$(cat "$owner.log")"
done
cat >draft.toml <<END
schema_version = 1
kind = "organism"
name = "vault"

[content]
type = "signer"
scheme = "frost-schnorr-ed25519"
threshold = 3
committee_size = 4
END
coalition key new operator.key
coalition compose organism vault draft.toml --key operator.key \
    --hosts north.host south.host east.host west.host -o vault.toml

step "Their hosts generate a key. Any three can sign, and none ever holds it."
for owner in north south east west; do
    start "$owner" vault.toml --dir "$owner"
done
coalition signer create vault.toml --key operator.key --timeout 60

step "They make an ordinary Ed25519 signature."
sign vault.toml born

step "East's machine is lost. A new one proposes to take its place."
stop east
rm -r east
coalition handshake north -o site
coalition host join site --at "127.0.0.1:$((port + 1))" --name east --replaces east --dir east
proposal=${said##* }
start east east

step "The other owners agree. The key is reshared, so the lost share no longer fits."
for owner in north south west; do
    coalition host agree "$owner" "$proposal" --timeout 60
done
echo "$said" | grep -q 'done in every committee' || fail "the change is not done"

step "South is down, so the new host has to sign. The key is the same."
stop south
sign site replaced
printf '\nOne key, four owners. More: organisms/signer/README.md\n'
