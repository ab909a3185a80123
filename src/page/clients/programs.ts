/** Names the program of a process. Its arguments are never shown, because they may hold passwords. */

const INTERPRETER = /^(?:node|nodejs|bun|deno|python[\d.]*|pypy[\d.]*|ruby|php|perl|dotnet)$/i;
/** The options of interpreters whose value is the program's text. */
const INLINE_CODE = /^(?:-e|-c|-p|--eval|--print|-)$/;
const OPTION_WITH_VALUE = /^(?:-r|--require|--import|--loader|-cp|-classpath|--class-path|--module-path|--add-\w+)$/;
const SCRIPT = /^[\w.@+-]+\.(?:[cm]?[jt]s|py|rb|php|pl|dll|jar|java)$|^(?:ottla|kafka-[a-z0-9-]+)$/;
const MAIN_CLASS = /^(?:[a-z]\w*\.)*([A-Z]\w*)$/;
/** These carry the connections of other programs. */
const FORWARDER =
  /^(?:docker-proxy|com\.docker\..*|vpnkit.*|rootless.*|slirp4netns|pasta.*|gvproxy|qemu.*|limactl|OrbStack.*|sshd?\b.*|socat|ncat|kubectl|stunnel\d*|toxiproxy.*|haproxy|nginx.*|envoy)$/;

const baseName = (path: string): string => path.split(/[\\/]/).at(-1) ?? '';

/** The script, the main class or the program of a command line; undefined for a process that only forwards connections. */
export function programOf([path = '', ...args]: readonly string[]): string | undefined {
  // A process can replace its command line with one text.
  const program = baseName(path.split(' -')[0] ?? '').slice(0, 100);
  if (FORWARDER.test(program)) return undefined;
  const isJava = program === 'java';
  if (!isJava && !INTERPRETER.test(program)) return program.split(' ')[0];
  for (let i = 0; i < args.length; i++) {
    const word = args[i] ?? '';
    if (!isJava && INLINE_CODE.test(word)) break;
    if (word === '-m') return args[i + 1]?.slice(0, 100) ?? program;
    if (OPTION_WITH_VALUE.test(word)) i++;
    else if (!word.startsWith('-') && word !== 'run') {
      const name = SCRIPT.test(baseName(word)) ? baseName(word) : isJava ? MAIN_CLASS.exec(word)?.[1] : undefined;
      return name?.slice(0, 100) ?? program;
    }
  }
  return program;
}
