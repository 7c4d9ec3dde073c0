# Completion of coalition(1) for fish.
function __coalition_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    $words[1] help --complete -- $words[2..] "$current" 2>/dev/null | string match -- "$current*"
    or __fish_complete_path "$current"
end

complete -c coalition -f -a '(__coalition_complete)'
