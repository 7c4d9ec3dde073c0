#compdef coalition
# Completion of coalition(1) for zsh. It can be sourced, or saved as _coalition in $fpath.
_coalition() {
    compadd -- $(${~words[1]} help --complete -- "${(@)words[2,CURRENT]}" 2>/dev/null) || _files
}

if [[ $funcstack[1] == _coalition ]]; then
    _coalition "$@"
else
    compdef _coalition coalition
fi
