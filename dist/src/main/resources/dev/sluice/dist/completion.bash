# Bash completion for sluice. Load it with: source <(sluice completion)

# Sets what may follow a command, such as 'sluice fileset build'. Fails for an unknown command.
_sluice_syntax() {
  case $1 in
    # CASES
    *) return 1 ;;
  esac
}

# Prints the apps of the cluster that the line names.
_sluice_apps() {
  local word before='' words connection=()
  # COMP_WORDS splits host:port.
  read -r -a words <<<"${COMP_LINE//[\"\']/}"
  for word in "${words[@]}"; do
    case $before in
      --meta | --tls-*) [[ $before == *=* ]] || word=$before=${word/#\~/$HOME} ;;
      -m) [[ $word != *:* ]] || word=--meta=$word ;;
    esac
    case $word in --meta=* | --tls-*=*) connection+=("$word") ;; esac
    before=$word
  done
  "${COMP_WORDS[0]/#\~/$HOME}" ls --json --timeout-ms 2500 "${connection[@]}" 2>/dev/null </dev/null |
    sed -n 's/^ *"app_name": "\([A-Za-z0-9_.:-]*\)".*/\1/p'
}

_sluice() {
  local path=sluice commands options app_options candidates word
  local begun=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}
  _sluice_syntax "$path"
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if ! _sluice_syntax "$path $word" && ! _sluice_syntax "$path ${word//-/_}"; then
      commands=''
      break
    fi
    path="$path $word"
  done
  # In --app=users, the equals sign is a word of its own.
  [ "$begun" != = ] || begun=''
  [ "$before" != = ] || before=${COMP_WORDS[COMP_CWORD - 2]}
  if [[ " $app_options " == *" $before "* ]]; then
    candidates=$(_sluice_apps)
  elif [ "$before" = --mode ]; then
    candidates='merge replace behind'
  elif [[ $begun == -* ]]; then
    candidates=$options
  else
    candidates=$commands
  fi
  COMPREPLY=()
  for word in $candidates; do
    [[ $word != "$begun"* ]] || COMPREPLY+=("$word")
  done
}

complete -o default -F _sluice sluice
