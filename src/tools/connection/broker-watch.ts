import type { Timer } from '../../base/clock.ts';
import type { KafkaError } from '../../base/kafka-error.ts';
import type { NodeNews } from '../../client/environment.ts';
import { nodeOnPort } from '../../instances/running-nodes.ts';
import { ClientError, hasReason, PeerError } from '../../network/errors.ts';
import type { CommandContext } from '../framework/context.ts';
import { absentNodeAt, noBrokerAt } from '../instances/absent-nodes.ts';
import { LOCAL_HOST } from '../instances/local-broker.ts';
import { authenticationErrorText } from './security/authentication-errors.ts';
import { localExportLine } from './security/local-settings.ts';

/** No status is shown for a broker that responds within this time. */
const QUIET_MS = 600;
/** When stdout is piped the message cannot be erased, so a remote broker gets more time. */
const DISTANT_QUIET_MS = 5000;
const UPDATE_MS = 1000;
/** An address where nothing listens is retried for this long, because a broker may be starting there. */
const PATIENCE_MS = 10_000;

interface Address extends NodeNews {
  /** The protocol that was detected at the port, see `protocolAt`. */
  protocol?: 'TLS' | 'HTTP' | undefined;
  isExamined?: boolean;
}

/**
 * Reports the broker's connection state at a terminal, in place of the warnings that Kafka's clients log on every
 * attempt. Until a broker responds, one status line is kept up to date. The tool exits once it is clear that no broker
 * will respond. After bootstrap, one line is printed when a broker is lost and another when it is back.
 */
export class BrokerWatch {
  readonly #io: CommandContext;
  /** The last event about each address, by `host:port`. */
  readonly #addresses = new Map<string, Address>();
  readonly #lostBrokers = new Set<string>();
  /** The lost brokers already reported as stopped nodes of a local cluster. */
  readonly #namedNodes = new Set<string>();
  #sinceMs = 0;
  #timer: Timer | undefined;
  #isSettled = false;
  #isShown = false;

  constructor(io: CommandContext) {
    this.#io = io;
  }

  readonly onConnectionEvent = (event: NodeNews): void => {
    // The command ends with this error.
    if (event.error instanceof ClientError && event.error.reason === 'no-broker') {
      this.#isSettled = true;
      return;
    }
    const name = nameOf(event);
    const before = this.#addresses.get(name);
    // The start of a new attempt must not replace the fact that an earlier attempt failed.
    if (event.state !== 'connecting' || before === undefined) {
      this.#addresses.set(name, { ...before, ...event, error: event.error });
    }
    if (event.state === 'serving') this.#served(name);
    else if (this.#isSettled) this.#failedLater(name, event);
    else {
      this.#begin();
      if ((protocolFrom(event.error) ?? authenticationErrorText(name, event.error)) !== undefined) this.#reportOrEnd();
    }
  };

  /** Called when the client closes. If no broker has responded by then, the reason stays on the screen. */
  readonly end = (): void => {
    this.#timer?.cancel();
    const addresses = [...this.#addresses.values()];
    const isClear = this.#isShown || (addresses.length > 0 && addresses.every(({ error }) => error !== undefined));
    if (!this.#isSettled && isClear) this.#settle();
    this.#isSettled = true;
  };

  #served(name: string): void {
    this.#isSettled = true;
    this.#timer?.cancel();
    this.#io.showStatus?.('');
    this.#namedNodes.delete(name);
    if (this.#lostBrokers.delete(name)) this.#printLine(`the broker at ${name} is back`);
  }

  #failedLater(name: string, event: NodeNews): void {
    if (event.state !== 'failed' || keepsRequest(event) || hasReason(event.error, 'advertised-unreachable')) return;
    this.#reportLoss(name, event);
    // A node closes its port before its process ends, so this may be known only at a later attempt.
    if (!this.#lostBrokers.has(name) || this.#namedNodes.has(name)) return;
    const node = absentNodeAt(event, this.#io.env);
    if (node?.state !== 'stopped') return;
    this.#namedNodes.add(name);
    this.#printLine(`${node.text}; to start it again: ${node.command}`);
  }

  #reportLoss(name: string, { error, isBootstrap }: NodeNews): void {
    if (this.#lostBrokers.has(name)) return;
    // The bootstrap addresses are tried again when no broker can be reached. That was reported already.
    if (isBootstrap && this.#lostBrokers.size > 0) return;
    this.#lostBrokers.add(name);
    const why = isUnknownHost(error) ? ': no host has that name' : '';
    this.#printLine(
      authenticationErrorText(name, error) ?? `the broker at ${name} cannot be reached${why}; waiting for it`,
    );
  }

  #printLine(text: string): void {
    this.#io.progress.shown?.makeRoom();
    this.#io.stderr.write(`${text}\n`);
  }

  #begin(): void {
    if (this.#timer !== undefined) return;
    this.#sinceMs = this.#io.clock.monotonicMs();
    this.#timer = this.#io.clock.schedule(QUIET_MS, () => void this.#update(), true);
  }

  async #update(): Promise<void> {
    await Promise.all([...this.#addresses.values()].map((address) => this.#examine(address)));
    this.#reportOrEnd();
  }

  #reportOrEnd(): void {
    if (this.#isSettled) return;
    const texts = [...this.#addresses.values()].map((address) => textOf(address, this.#io));
    const elapsedMs = this.#io.clock.monotonicMs() - this.#sinceMs;
    const isAbsent = texts.every(({ hope }) => hope !== 'some');
    const pending = [...this.#addresses.values()].filter(({ error }) => error === undefined);
    const patienceMs = Math.max(PATIENCE_MS, ...pending.map(({ setupTimeoutMs = 0 }) => setupTimeoutMs));
    const isOver = texts.every(({ hope }) => hope === 'none') || (isAbsent && elapsedMs >= patienceMs);
    // No status line with a pipe: its reader may draw on the same screen. Scripts may also rely on the timeouts of Kafka's tools.
    const isPiped = !this.#io.terminal.stdout && this.#io.terminal.isStdoutFile !== true;
    if (isPiped && !isOver && elapsedMs < DISTANT_QUIET_MS && pending.some(({ host }) => !LOCAL_HOST.test(host))) {
      this.#updateLater();
      return;
    }
    if (isOver || isPiped) {
      this.#settle();
      if (!isPiped) this.#io.end?.(1);
      return;
    }
    const left = isAbsent ? ` (trying, ${Math.ceil((patienceMs - elapsedMs) / 1000)} s left)` : ' (waiting)';
    const room = this.#io.columns - 1 - left.length;
    const text = this.#reason().replaceAll('\n', ' ');
    this.#isShown = true;
    this.#io.showStatus?.((text.length > room ? `${text.slice(0, room - 1)}…` : text) + left);
    this.#updateLater();
  }

  #updateLater(): void {
    this.#timer?.cancel();
    this.#timer = this.#io.clock.schedule(UPDATE_MS, () => void this.#update(), true);
  }

  #reason(): string {
    const texts = [...new Set([...this.#addresses.values()].map((address) => textOf(address, this.#io).text))];
    return texts.join(texts.some((text) => text.includes('\n')) ? '\n' : '; ');
  }

  /** Stops waiting for a broker and prints the reason. */
  #settle(): void {
    this.#isSettled = true;
    for (const name of this.#addresses.keys()) {
      this.#lostBrokers.add(name);
      this.#namedNodes.add(name);
    }
    this.#printLine(this.#reason());
    const lacksSettings = [...this.#addresses.values()].some((address) => textOf(address, this.#io).lacksSettings);
    const line = lacksSettings ? localExportLine([...this.#addresses.keys()], this.#io) : undefined;
    if (line !== undefined) this.#printLine(`This broker runs here, and has written such a file:\n  ${line}`);
  }

  // A port that accepts connections but does not respond may belong to any process, so probe its protocol.
  async #examine(address: Address): Promise<void> {
    const { host, port, state, isTls, isBroker = false, isExamined = false, error } = address;
    if (state === 'connecting' || isTls || isBroker || isExamined || isUnreachable(error)) return;
    address.isExamined = true;
    const { protocolAt } = await import('./port-protocol.ts');
    const protocol = await protocolAt(host, port, this.#io);
    const current = this.#addresses.get(nameOf(address));
    if (current !== undefined) Object.assign(current, { protocol, isExamined: true });
  }
}

/**
 * True when a broker completed the handshake but has not responded to the next request, as happens without an active
 * controller. A broker that has frozen since then fails the next handshake.
 */
export function keepsRequest({ isBroker, error }: NodeNews): boolean {
  return isBroker === true && error instanceof PeerError && error.kind === 'silent';
}

/** The code of the system error that caused a failed connection. */
function codeOf(error: KafkaError | undefined): unknown {
  const cause = error?.cause;
  return cause instanceof Error && 'code' in cause ? cause.code : undefined;
}

export function isUnknownHost(error: KafkaError | undefined): boolean {
  return ['ENOTFOUND', 'EAI_AGAIN'].includes(String(codeOf(error)));
}

/** True when the system refused the connection: no host or no process was found at the address. */
function isUnreachable(error: KafkaError | undefined): boolean {
  return codeOf(error) !== undefined && codeOf(error) !== 'ECONNRESET' && codeOf(error) !== 'EPIPE';
}

interface Finding {
  readonly text: string;
  /** Whether waiting may help: 'some' = the process may become ready, 'little' = a broker may start there. */
  readonly hope: 'some' | 'little' | 'none';
  /** True when a client properties file would help. */
  readonly lacksSettings?: boolean;
}

/** Returns `host:port`. Brokers advertise 127.0.0.1 where users type localhost, so both get the same name. */
function nameOf({ host, port }: NodeNews): string {
  return `${LOCAL_HOST.test(host) ? 'localhost' : host}:${port}`;
}

/** The non-Kafka protocol that the client detected in a response. The client does not retry such a port. */
function protocolFrom(error: KafkaError | undefined): Address['protocol'] {
  if (hasReason(error, 'speaks-http')) return 'HTTP';
  return hasReason(error, 'speaks-tls') ? 'TLS' : undefined;
}

function textOf(address: Address, { env }: CommandContext): Finding {
  const { host, port, state, error, isBroker = false } = address;
  const { protocol = protocolFrom(error) } = address;
  const name = nameOf(address);
  const authenticationFailure = authenticationErrorText(name, error);
  const lacksSettings = hasReason(error, 'needs-login', 'server-certificate-untrusted');
  if (authenticationFailure !== undefined) return { text: authenticationFailure, hope: 'none', lacksSettings };
  if (protocol === 'HTTP') return { text: `${name} is an HTTP server, not a Kafka broker`, hope: 'none' };
  if (protocol === 'TLS') {
    const advice =
      'put security.protocol=SSL (or SASL_SSL) into a file and name it with --command-config or OTTLA_COMMAND_CONFIG';
    return { text: `${name} speaks TLS: ${advice}`, hope: 'none', lacksSettings: true };
  }
  if (isBroker && !keepsRequest(address)) {
    const advice =
      'it may require authentication: security.protocol=SASL_PLAINTEXT, sasl.mechanism and sasl.jaas.config';
    return { text: `the broker at ${name} closes the connection; ${advice}`, hope: 'little', lacksSettings: true };
  }
  if (isUnreachable(error)) {
    const { text, message, hint, node } = noBrokerAt(name, { host, port }, env);
    return node?.state === 'stopped' ? { text: `${message}.\n${hint}`, hope: 'none' } : { text, hope: 'little' };
  }
  if (state === 'connecting') return { text: `${name} does not answer`, hope: 'little' };
  if (LOCAL_HOST.test(host) && nodeOnPort(port, env)?.isStarting === true)
    return { text: `the broker at ${name} is starting, and needs its controllers`, hope: 'some' };
  return { text: `${name} accepts connections and does not answer`, hope: 'some' };
}
