# SPDX-License-Identifier: Apache-2.0
# Completion of almadia for fish. Names from a cluster are data: never pass them to eval.

# Sets the caller's subcommands and flags for a command such as almadia/topics. Fails if there is no such command.
function __almadia_command --no-scope-shadowing
    switch $argv[1]
# CASES
        case '*'
            return 1
    end
    return 0
end

# Sets __almadia_found, or fails if a file is wanted.
function __almadia_find
    set -l typed (commandline -opc)
    set -l current (commandline -ct | string unescape)
    set -l at almadia
    set -l subcommands
    set -l flags
    set -l previous ''
    contains -- -- $typed; and return 1
    __almadia_command $at
    for word in $typed[2..-1]
        if not contains -- $previous --profile --certs; and __almadia_command $at/$word
            set at $at/$word
        end
        set previous $word
    end
    if string match -qr -- '^-[^=]*$' "$current"
        set -g __almadia_found $flags
    else if set -q subcommands[1]; and not string match -q -- '-*' $previous "$current"
        set -g __almadia_found $subcommands
    else
        set -l program (string replace -r -- '^~/' ~/ $typed[1])
        type -q -- $program; or return 1
        set -l lines ($program __complete $typed[2..-1] "$current" 2>/dev/null </dev/null)
        test "$lines[1]" = files; and return 1
        set -g __almadia_found $lines[2..-1]
    end
    return 0
end

complete -c almadia -e
complete -c almadia -n __almadia_find -f -a '(string join -- \n $__almadia_found)'
