#!/bin/bash
# A model with faults: model.sh WORKER. It answers in capitals, and echoes each text to standard error.
# Worker 2 lies where a number ends in 0, worker 0 hangs on "hang", and no two agree on "split".
while IFS= read -r -d '' text; do
    echo "$text" >&2
    case "$1 $text" in
    "2 "*"0 yellow"*) text="a lie" ;;
    "0 hang"*) read -r ;;
    ?" split"*) text="$text $1" ;;
    ?" crash"*) exit 1 ;;
    esac
    printf '%s\0' "${text^^}"
done
