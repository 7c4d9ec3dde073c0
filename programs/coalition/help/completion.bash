# Completion of coalition(1) for bash.
_coalition() {
    local program=${COMP_WORDS[0]/#\~/$HOME} candidate
    COMPREPLY=()
    for candidate in $("$program" help --complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null); do
        [[ $candidate != "${COMP_WORDS[COMP_CWORD]}"* ]] || COMPREPLY+=("$candidate")
    done
}

complete -o default -F _coalition coalition
