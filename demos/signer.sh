#!/bin/sh
# A key's life on this machine: it is born, signs, is refreshed and moves to another committee.
#
# It shows each command, works in a directory of its own, and ends with 1 at a step that fails.
set -eu
root=$(realpath "$(dirname "$0")/..")
program=$(command -v "${COALITION:-coalition}") || {
    echo "signer.sh: coalition was not found: add its folder to PATH, or put its path in COALITION" >&2
    exit 1
}
program=$(realpath "$program")
folder=$(mktemp -d)
committees=
number=0

finish() {
    for pid in $committees; do kill "$pid" || true; done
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

# within_a_minute WHAT COMMAND...
within_a_minute() {
    what=$1
    shift
    for _ in $(seq 600); do
        "$@" && return
        sleep 0.1
    done
    fail "waited a minute for $what: $(cat ./*.log)"
}

start() {
    echo "   \$ coalition up $1.toml --dir $1 &"
    "$program" up "$1.toml" --dir "$1" >"$1.log" 2>&1 &
    committees="$committees $!"
    within_a_minute "the committee" grep -qs '^ready' "$1.log"
}

# Whoever signs, the first file's key verifies it.
sign() {
    coalition signer request "$1" --text "$2" --timeout 60
    coalition signer verify old/old.toml --text "$2" --signature "$said"
}

step "Three members generate a key. Any two can sign, and none ever holds it."
sed 's/signer.example/old/' "$root/organisms/signer/example.toml" >old.toml
echo 'successor = "new/new.toml"' >old.settings.toml
start old
coalition signer create old/old.toml --key old/operator.key --timeout 60

step "They make an ordinary Ed25519 signature."
sign old born

step "They refresh their shares. The key stays, and a share stolen earlier no longer fits."
coalition signer reshare old --key old/operator.key --timeout 60
sign old refreshed

step "The key moves to a committee of three out of five, with another operator."
sed -e '/^operator/d; /^committee =/d; s/"old"/"new"/' \
    -e 's/^threshold.*/threshold = 3/; s/^committee_size.*/committee_size = 5/' old/old.toml >new.toml
start new
coalition signer carry old new --key new/operator.key --key old/operator.key --timeout 60
sign new moved

step "The old committee is asked in vain, and its members erase their shares."
coalition signer request old --text again --timeout 60 && fail "it signed"
echo "$said" | grep -q retired || fail "it gave another reason"
for member in old/old-*; do
    within_a_minute "$member to erase its share" grep -q 'share is erased' "$member/log"
done
printf '\nOne key, two committees. More: organisms/signer/README.md\n'
