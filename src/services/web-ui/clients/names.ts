/** Finds the name of an application in a client id or a command line. Arguments are never shown: they may hold passwords. */

const DEFAULT_ID =
  /^(?:|rdkafka|kcat|kafkacat|kafkajs|sarama|kgo|ruby-kafka|karafka|waterdrop|(?:kafka-python|aiokafka)-(?:producer-)?[\d.]+\w*|console-(?:share-)?(?:producer|consumer)|perf-[a-z-]+-client(?:-\d+)?|ottla-(?:produce|consume))$/;
/** Java's clients add a number, a group or a transactional id. */
const JAVA_DEFAULT_ID = /^(?:producer-.+|consumer-.+|adminclient-\d+)$/s;
const JAVA_LIKE = /^(?:apache-kafka-java|ottla)$/;
const STREAMS_ID =
  /^(.+?)(?:-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}-(?:admin|global-consumer|.*(?:StreamThread|StateUpdater).*)|-(?:(?:Global)?StreamThread|StateUpdater)\b.*)$/s;
const CONNECT_ID = /^connector-(?:producer|consumer|adminclient|dlq-producer|dlq-adminclient)-(.+)-\d+$/s;
const ROLE = /(?<=.)[-_.](?:producer|consumer|admin|reader|writer)(?:[-_.]?\d+)?$|^(?:producer|consumer)[-_.](?=\D)/i;

/** The application name in a client id; empty for a library's default id. */
export function applicationNameOf(clientId: string, software: string): string {
  if (DEFAULT_ID.test(clientId)) return '';
  const name = STREAMS_ID.exec(clientId)?.[1] ?? CONNECT_ID.exec(clientId)?.[1];
  return name ?? (JAVA_LIKE.test(software) && JAVA_DEFAULT_ID.test(clientId) ? '' : clientId);
}

/** A name without the role of its client: `billing` for `billing-producer`. */
export function withoutRole(name: string): string {
  return name.replace(ROLE, '');
}

const INTERPRETER = /^(?:node|nodejs|bun|deno|python[\d.]*|pypy[\d.]*|ruby|php|perl|dotnet)$/i;
/** The interpreter options that take inline code. */
const INLINE_CODE = /^(?:-e|-c|-p|--eval|--print|-)$/;
const OPTION_WITH_VALUE = /^(?:-r|--require|--import|--loader|-cp|-classpath|--class-path|--module-path|--add-\w+)$/;
const SCRIPT = /^[\w.@+-]+\.(?:[cm]?[jt]s|py|rb|php|pl|dll|jar|java)$|^(?:ottla|kafka-[a-z0-9-]+)$/;
const MAIN_CLASS = /^(?:[a-z]\w*\.)*([A-Z]\w*)$/;
/** Proxies and port forwarders, which carry the connections of other processes. */
const FORWARDER =
  /^(?:docker-proxy|com\.docker\..*|vpnkit.*|rootless.*|slirp4netns|pasta.*|gvproxy|qemu.*|limactl|OrbStack.*|sshd?\b.*|socat|ncat|kubectl|stunnel\d*|toxiproxy.*|haproxy|nginx.*|envoy)$/;

const baseName = (path: string): string => path.split(/[\\/]/).at(-1) ?? '';

/** The script, the main class or the program of a command line; undefined for a process that only forwards connections. */
export function programOf([path = '', ...args]: readonly string[]): string | undefined {
  // A process can overwrite its argv with a single string.
  const program = baseName(path.split(' -')[0] ?? '').slice(0, 100);
  if (FORWARDER.test(program)) return undefined;
  const isJava = program === 'java';
  if (!isJava && !INTERPRETER.test(program)) return program.split(' ')[0];
  for (let i = 0; i < args.length; i++) {
    const arg = args[i] ?? '';
    if (!isJava && INLINE_CODE.test(arg)) break;
    if (arg === '-m') return args[i + 1]?.slice(0, 100) ?? program;
    if (OPTION_WITH_VALUE.test(arg)) i++;
    else if (!arg.startsWith('-') && arg !== 'run') {
      const name = SCRIPT.test(baseName(arg)) ? baseName(arg) : isJava ? MAIN_CLASS.exec(arg)?.[1] : undefined;
      return name?.slice(0, 100) ?? program;
    }
  }
  return program;
}
