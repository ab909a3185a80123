import { ottlaCommand } from '../../../local/cluster/processes/ottla-command.ts';
import type { CommandList } from '../../framework/command-list.ts';

const SHELLS = ['bash', 'zsh', 'fish'] as const;
type Shell = (typeof SHELLS)[number];

export function isShell(text: string): text is Shell {
  return SHELLS.some((shell) => shell === text);
}

function shellQuote(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** The names of all commands that a shell can complete. */
function commandNames({ loaders, isScriptName }: CommandList): string[] {
  return ['ottla', ...[...loaders.keys(), 'kafka-topic'].filter(isScriptName).flatMap((name) => [name, `${name}.sh`])];
}

// No space is appended after a word that ends with `=`, because its value follows. Without candidates bash completes
// file names.
const bash = (command: string, names: string) => `_ottla_complete() {
  local line="\${COMP_LINE:0:COMP_POINT}" word candidate
  local -a words
  read -ra words <<< "$line"
  [[ $line == *[[:space:]] ]] && words+=('')
  word=\${words[\${#words[@]}-1]}
  COMPREPLY=()
  # bash treats : and = as the ends of words.
  local before=''
  [[ $word == *[:=]* && $COMP_WORDBREAKS == *:* ]] && before=\${word%"\${word##*[:=]}"}
  while IFS=$'\\t' read -r candidate _; do
    [[ $candidate == "$word"* ]] && COMPREPLY+=("\${candidate#"$before"}")
  done < <(${command} "\${words[@]}" 2>/dev/null)
  if [[ \${COMPREPLY[0]-} == *= ]]; then compopt -o nospace 2>/dev/null; fi
}
complete -o default -F _ottla_complete ${names}
`;

const zsh = (command: string, names: string) => `_ottla_complete() {
  local -a found blank
  local word does
  while IFS=$'\\t' read -r word does; do
    found+=("\${word//:/\\\\:}\${does:+:$does}")
    [[ $word == *= ]] && blank=(-S '')
  done < <(${command} "\${words[@]:0:$CURRENT}" 2>/dev/null)
  if (( \${#found} )); then _describe -t words word found "\${blank[@]}"; else _files; fi
}
(( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }
compdef _ottla_complete ${names}
`;

const fish = (command: string, names: string) => `function __ottla_complete
  set -l found (${command} (commandline -opc) (commandline -ct) 2>/dev/null)
  if test (count $found) -gt 0
    printf '%s\\n' $found
  else
    __fish_complete_path (commandline -ct)
  end
end
for name in ${names}
  complete -c $name -f -a '(__ottla_complete)'
end
`;

/** The completion script for a shell. It calls this installation of ottla, so that completions match its version. */
export function shellScript(shell: Shell, commands: CommandList): string {
  const { program, args } = ottlaCommand();
  const command = [program, ...args].map(shellQuote).join(' ');
  return { bash, zsh, fish }[shell](`${command} completion candidates`, commandNames(commands).join(' '));
}
