# SPDX-License-Identifier: Apache-2.0
# Completion of almadia for bash and zsh. Names from a cluster are data: never pass them to eval or compgen -W.

# Sets subcommands and flags for a command such as almadia/topics. Fails if there is no such command.
_almadia_command() {
  case $1 in
# CASES
    *) return 1 ;;
  esac
}

# Takes the words before $current. Sets found, or fails if a file is wanted.
_almadia_find() {
  local program=$1 at=almadia word previous='' kind=''
  local -a subcommands flags
  shift
  _almadia_command "$at"
  for word in "$@"; do
    [[ $word != -- ]] || return 1
    if [[ $previous != --profile && $previous != --certs ]] && _almadia_command "$at/$word"; then at=$at/$word; fi
    previous=$word
  done
  if [[ $current == -* && $current != *=* ]]; then
    found=("${flags[@]}")
  elif [[ ${#subcommands[@]} != 0 && $previous != -* && $current != -* ]]; then
    found=("${subcommands[@]}")
  else
    [[ $program != \~/* ]] || program=$HOME/${program#*/}
    while IFS= read -r word; do
      if [[ -z $kind ]]; then kind=$word; else found+=("$word"); fi
    done <<<"$("$program" __complete "$@" "$current" 2>/dev/null </dev/null)"
  fi
  [[ $kind != files ]]
}

# Splits the line into typed and current, because COMP_WORDS breaks HOST:PORT and KEY=VALUE apart.
# Sets quote to a quote that is still open, and kept to the start of current that bash does not replace.
_almadia_split() {
  local line=${COMP_LINE:0:$COMP_POINT} char i opened=''
  for ((i = 0; i < ${#line}; i++)); do
    char=${line:$i:1}
    if [[ $char == \\ && $quote != \' ]]; then
      i=$((i + 1))
      current+=${line:$i:1}
    elif [[ $char == "$quote" ]]; then
      quote=''
    elif [[ -n $quote ]]; then
      current+=$char
    elif [[ $char == [\"\'] ]]; then
      quote=$char opened=$current
    elif [[ $char == [[:space:]] ]]; then
      [[ -z $current ]] || typed+=("$current")
      current='' kept=''
    else
      current+=$char
      [[ $COMP_WORDBREAKS != *"$char"* ]] || kept=${current%@}
    fi
  done
  [[ -z $quote ]] || kept=$opened
}

_complete_almadia() {
  local current='' kept='' quote='' word typed=() found=()
  COMPREPLY=()
  _almadia_split
  _almadia_find "${typed[@]}" || return 0
  # bash 3.2 has no compopt.
  compopt +o default 2>/dev/null
  for word in "${found[@]}"; do
    [[ $word == "$current"* ]] || continue
    [[ $word != *= ]] || compopt -o nospace 2>/dev/null
    word=${word#"$kept"}
    if [[ -z $quote ]]; then
      printf -v word %q "$word"
    elif [[ $word == *[\"\'\\\$\`\!]* ]]; then
      continue
    fi
    COMPREPLY+=("$word")
  done
}

_complete_almadia_zsh() {
  local current=${(Q)PREFIX}
  local -a found
  if _almadia_find "${(@Q)words[1,CURRENT-1]}"; then
    compadd -S '' -- "${(@M)found:#*=}"
    compadd -- "${(@)found:#*=}"
    ((compstate[nmatches]))
  else
    compset -P 1 '-*='
    _files
  fi
}

if [[ -n ${ZSH_VERSION:-} ]]; then
  whence compdef >/dev/null || { autoload -Uz compinit && compinit -i; }
  compdef _complete_almadia_zsh almadia
else
  complete -F _complete_almadia -o default almadia
fi
