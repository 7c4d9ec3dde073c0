#!/bin/sh
# Runs a shared backlog in the working directory, with the `coalition` on PATH. It needs only a POSIX system and
# curl or wget. It writes Codex's settings below HOME, so give it a HOME of its own.
set -eux
page=
trap '[ -z "$page" ] || kill "$page"; coalition host stop team' EXIT

coalition society new team --at 127.0.0.1
coalition host start team
coalition agent join team --name alice
coalition society invite team --name bob --days 0
coalition agent join bob.invite --yes
coalition agent setup bob codex --yes

coalition agent 'do' alice post_task 'Write the parser' --review
task=$(coalition agent 'do' bob take_task | grep -o 't-[0-9a-f]\{8,\}' | head -n 1)
coalition agent 'do' bob hold 'src/**'
coalition agent 'do' bob finish_task "$task" --result 'See src/parse.c'

coalition agent page alice --write >page.log &
page=$!
until url=$(grep -o 'http://127[^ ]*' page.log); do
    kill -0 "$page"
    sleep 0.1
done
origin="Origin: ${url%/*/}"
if command -v curl; then
    curl -fsS -o view.json --header "$origin" --data '{}' "${url}page_view"
else
    wget -qO view.json --header "$origin" --post-data '{}' "${url}page_view"
fi
grep -q 'Write the parser' view.json
coalition agent 'do' alice review_task "$task" accept
echo 'The example is complete.'
