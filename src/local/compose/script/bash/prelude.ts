/** The shell code that rewritten scripts rely on. */

export const PRIVATE_PREFIX = '__ottla';
/** The program that calls back into ottla. Its first argument is `run` or the name of a probe. */
export const HOOK = PRIVATE_PREFIX;
export const HOOK_PATH = `/usr/bin/${HOOK}`;
/** Stands for the text that the probe `eval` or `source` has just loaded. The builtins would bypass the rewriter. */
export const LOADED = '__ottla_loaded';
/** Stands in for BASH_SOURCE. */
export const FILE_VARIABLE = '__ottla_file';
/** The programs that connect a Kafka tool to the files of its redirections. */
export const CAN_STREAM = `${PRIVATE_PREFIX}_can_stream`;
export const STREAM = `${PRIVATE_PREFIX}_stream`;
/** The programs that pass their streams on to a command. */
export const WRAPPER = /^(?:timeout|env|nohup|nice|stdbuf|sudo)$/;

/** The builtins that run no other command. */
export const PLAIN_BUILTINS = `: [ break compgen continue declare dirs exit export false getopts hash let local popd
  readonly return set shift shopt test true type typeset unset`.split(/\s+/);

/** just-bash takes the first argument as the command when the name expands to nothing. It would not split `"$@"` there. */
export const PRELUDE = `
__ottla_status() { return "$1"; }
__ottla_run() {
  case \${1-} in
    '') return $(($# ? 127 : 0)) ;;
    ${PLAIN_BUILTINS.map((name) => `'${name}'`).join('|')}) \${__ottla_none-} "$@"; return ;;
    pushd) ${HOOK_PATH} directory "$@"; \${__ottla_none-} "$@"; return ;;
    source | .) shift; ${HOOK_PATH} source "$@" && ${LOADED}; return ;;
    eval) shift; ${HOOK_PATH} eval "$@" && ${LOADED}; return ;;
  esac
  if declare -F -- "$1" >/dev/null; then \${__ottla_none-} "$@"; else ${HOOK_PATH} run "$@" || return; fi
}
__ottla_redirected() { \${__ottla_none-} "$@" || return; }
__ottla_read() {
  if ${HOOK_PATH} input "$@"; then \${__ottla_none-} "$@" && :
  else
    read -rN "$__ottla_consumed" __ottla_consumed || :
    case $__ottla_limit in ?*) set -- "$@" "$__ottla_limit" ;; esac
    { \${__ottla_none-} "$@" < <(${HOOK_PATH} taken); } </dev/null && :
  fi
  ${HOOK_PATH} read "$?" "$@" || return
}
cd() { ${HOOK_PATH} directory "$@"; builtin cd "$@" || return; }
wait() {
  while [ $# -gt 1 ]; do shift; done
  case \${1-} in *[0-9]) __ottla_code=\${1#%}; return "\${__ottla_codes[$__ottla_code]-0}" ;; esac
}
trap() {
  [ "\${1-}" != -- ] || shift
  [ $# -ne 1 ] || set -- - "$1"
  case " \${*:2} " in *' ERR '*) ${HOOK_PATH} assume 'trap ERR' ;; esac
  case " \${*:2} " in *' EXIT '* | *' exit '* | *' 0 '*) __ottla_trap=\${1#-} ;; esac
}`;

/** Runs the EXIT trap after BODY. The last command of a pipe survives `exit`, and with lastpipe keeps its variables. */
export const WITH_EXIT_TRAP = `
shopt -s lastpipe
${HOOK_PATH} buffered | { shopt -u lastpipe; BODY; } && :
__ottla_exit=$?
${HOOK_PATH} eval "__ottla_status $__ottla_exit && :; \${__ottla_trap-}" && ${LOADED}
exit "$__ottla_exit"`;

/** Takes the commands that ottla has added out of the output of `set -x`. */
export function withoutOwnTraces(stderr: string): string {
  return stderr
    .replaceAll(`+ ${HOOK_PATH} run `, '+ ')
    .replaceAll(/^(\++ )__ottla_stream .*? -- /gm, '$1')
    .replaceAll(/^\++ (?:\S*__ottla|read -rN \d+ __ottla|declare -F -- |test \S+ -v ).*\n/gm, '');
}
