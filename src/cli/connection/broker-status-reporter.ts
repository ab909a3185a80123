import type { ConnectionEvent } from '../../client/environment.ts';
import type { Timer } from '../../common/base/clock.ts';
import { connectsToLoopback } from '../../common/base/hosts.ts';
import type { KafkaError } from '../../common/base/kafka-error.ts';
import { Hint, hintText, joinMessages, type Message, uniqueMessages } from '../../common/base/text/hint.ts';
import { ClientError, hasReason, PeerError } from '../../common/network/errors.ts';
import { nodeOnPort } from '../../instances/running-nodes.ts';
import { authenticationErrorText } from '../framework/authentication-errors.ts';
import type { CommandContext } from '../framework/context.ts';
import { explainNoBroker, offlineNodeAt } from '../instances/offline-nodes.ts';
import { shortenTo } from '../terminal/table-width.ts';
import { commandConfigExportLine } from './security/local-settings.ts';

/** No status is shown for a broker that responds within this time. */
const STATUS_DELAY_MS = 600;
/** When stdout is piped the message cannot be erased, so a remote broker gets more time. */
const REMOTE_STATUS_DELAY_MS = 5000;
const UPDATE_MS = 1000;
/** An address where nothing listens is retried for this long, because a broker may be starting there. */
const RETRY_TIMEOUT_MS = 10_000;

interface AddressState extends ConnectionEvent {
  /** The protocol that was detected at the port, see `detectPortProtocol`. */
  protocol?: 'TLS' | 'HTTP' | undefined;
  isProbed?: boolean;
}

/**
 * Reports the broker's connection state at a terminal, in place of the warnings that Kafka's clients log on every
 * attempt. Until a broker responds, one status line is kept up to date. The tool exits once it is clear that no broker
 * will respond. After bootstrap, one line is printed when a broker is lost and another when it is back.
 */
export class BrokerStatusReporter {
  readonly #io: CommandContext;
  /** The last event about each address, by `host:port`. */
  readonly #addresses = new Map<string, AddressState>();
  readonly #lostBrokers = new Set<string>();
  /** The lost brokers already reported as stopped nodes of a local cluster. */
  readonly #reportedStoppedNodes = new Set<string>();
  #startMs = 0;
  #timer: Timer | undefined;
  #isBootstrapDone = false;
  #printedReason = '';
  #isStatusShown = false;

  constructor(io: CommandContext) {
    this.#io = io;
  }

  readonly onConnectionEvent = (event: ConnectionEvent): void => {
    // The command ends with this error.
    if (event.error instanceof ClientError && event.error.reason === 'no-broker') {
      this.#isBootstrapDone = true;
      return;
    }
    const name = addressKeyOf(event);
    const previous = this.#addresses.get(name);
    // The start of a new attempt must not replace the fact that an earlier attempt failed.
    if (event.state !== 'connecting' || previous === undefined) {
      this.#addresses.set(name, { ...previous, ...event, error: event.error });
    }
    if (event.state === 'serving') this.#onReady(name);
    else if (this.#isBootstrapDone) this.#onFailureAfterBootstrap(name, event);
    else {
      this.#startTimer();
      if ((protocolFrom(event.error) ?? authenticationErrorText(name, event.error)) !== undefined) this.#reportOrExit();
    }
  };

  /** Called when the client closes. If no broker has responded by then, the reason stays on the screen. */
  readonly end = (): void => {
    this.#timer?.cancel();
    const addresses = [...this.#addresses.values()];
    const hasFailureToReport =
      this.#isStatusShown || (addresses.length > 0 && addresses.every(({ error }) => error !== undefined));
    if (!this.#isBootstrapDone && hasFailureToReport) this.#giveUp();
    this.#isBootstrapDone = true;
  };

  #onReady(name: string): void {
    if (!this.#isBootstrapDone && this.#printedReason !== '') this.#printLine(`connected to ${name}`);
    this.#isBootstrapDone = true;
    this.#timer?.cancel();
    this.#io.showStatus?.('');
    this.#reportedStoppedNodes.delete(name);
    if (this.#lostBrokers.delete(name)) this.#printLine(`the broker at ${name} is back`);
  }

  #onFailureAfterBootstrap(name: string, event: ConnectionEvent): void {
    if (event.state !== 'failed' || isRequestStalled(event) || hasReason(event.error, 'advertised-unreachable')) return;
    const { error, isBootstrap } = event;
    const isNew = !this.#lostBrokers.has(name);
    // The bootstrap addresses are tried again when no broker can be reached. That was reported already.
    if (this.#reportedStoppedNodes.has(name) || (isNew && isBootstrap && this.#lostBrokers.size > 0)) return;
    this.#lostBrokers.add(name);
    // A node closes its port before its process ends, so this may be known only at a later attempt.
    const node = offlineNodeAt(event, this.#io.env);
    if (node?.state === 'stopped') {
      this.#reportedStoppedNodes.add(name);
      this.#printLine(hintText`${node.text}; to start it again: [[${node.command}]]`);
      return;
    }
    if (!isNew) return;
    const detail = isUnknownHost(error) ? ': no host has that name' : '';
    this.#printLine(
      authenticationErrorText(name, error) ?? `the broker at ${name} cannot be reached${detail}; waiting for it`,
    );
  }

  #printLine(text: Message): void {
    this.#io.stderr.write(hintText`${text}\n`);
  }

  #startTimer(): void {
    if (this.#timer !== undefined) return;
    this.#startMs = this.#io.clock.monotonicMs();
    this.#timer = this.#io.clock.schedule(STATUS_DELAY_MS, () => void this.#update(), true);
  }

  async #update(): Promise<void> {
    await Promise.all([...this.#addresses.values()].map((address) => this.#probeProtocol(address)));
    this.#reportOrExit();
  }

  #reportOrExit(): void {
    if (this.#isBootstrapDone) return;
    const diagnoses = [...this.#addresses.values()].map((address) => diagnose(address, this.#io));
    const elapsedMs = this.#io.clock.monotonicMs() - this.#startMs;
    const isRecoveryUnlikely = diagnoses.every(({ recoveryChance }) => recoveryChance !== 'some');
    const pending = [...this.#addresses.values()].filter(({ error }) => error === undefined);
    const timeoutMs = Math.max(RETRY_TIMEOUT_MS, ...pending.map(({ setupTimeoutMs = 0 }) => setupTimeoutMs));
    const shouldGiveUp =
      diagnoses.every(({ recoveryChance }) => recoveryChance === 'none') ||
      (isRecoveryUnlikely && elapsedMs >= timeoutMs);
    // No status line with a pipe: its reader may draw on the same screen. Scripts may also rely on the timeouts of Kafka's tools.
    const isPiped = !this.#io.terminal.stdout && this.#io.terminal.isStdoutFile !== true;
    if (
      isPiped &&
      !shouldGiveUp &&
      elapsedMs < REMOTE_STATUS_DELAY_MS &&
      pending.some(({ host }) => !connectsToLoopback(host))
    ) {
      this.#scheduleUpdate();
      return;
    }
    if (shouldGiveUp || isPiped) {
      this.#giveUp();
      if (!isPiped) this.#io.exit?.(1);
      return;
    }
    const status = isRecoveryUnlikely ? `trying, ${Math.ceil((timeoutMs - elapsedMs) / 1000)} s left` : 'waiting';
    const text = this.#reason();
    // A command must be ready to copy, which it is not in a line that is truncated and redrawn.
    const hasCommand = text instanceof Hint;
    if (hasCommand) this.#printReason();
    const suffix = ` (${status})`;
    this.#isStatusShown = true;
    this.#io.showStatus?.(
      hasCommand ? status : shortenTo(text.replaceAll('\n', ' '), this.#io.columns - 1 - suffix.length, 'end') + suffix,
    );
    this.#scheduleUpdate();
  }

  #printReason(): void {
    const text = this.#reason();
    if (text.toString() !== this.#printedReason) this.#printLine(text);
    this.#printedReason = text.toString();
  }

  #scheduleUpdate(): void {
    this.#timer?.cancel();
    this.#timer = this.#io.clock.schedule(UPDATE_MS, () => void this.#update(), true);
  }

  #reason(): Message {
    const reasons = uniqueMessages([...this.#addresses.values()].map((address) => diagnose(address, this.#io).text));
    return joinMessages(reasons, reasons.some((reason) => reason.toString().includes('\n')) ? '\n' : '; ');
  }

  /** Stops waiting for a broker and prints the reason. */
  #giveUp(): void {
    this.#isBootstrapDone = true;
    for (const name of this.#addresses.keys()) {
      this.#lostBrokers.add(name);
      this.#reportedStoppedNodes.add(name);
    }
    this.#printReason();
    const needsClientConfig = [...this.#addresses.values()].some(
      (address) => diagnose(address, this.#io).needsClientConfig,
    );
    const line = needsClientConfig ? commandConfigExportLine([...this.#addresses.keys()], this.#io) : undefined;
    if (line !== undefined)
      this.#printLine(hintText`This broker runs here, and has written such a file:\n  [[${line}]]`);
  }

  // A port that accepts connections but does not respond may belong to any process, so probe its protocol.
  async #probeProtocol(address: AddressState): Promise<void> {
    const { host, port, state, isTls, isBroker = false, isProbed = false, error } = address;
    if (state === 'connecting' || isTls || isBroker || isProbed || isUnreachable(error)) return;
    address.isProbed = true;
    const { detectPortProtocol } = await import('./port-protocol.ts');
    const protocol = await detectPortProtocol(host, port, this.#io);
    const current = this.#addresses.get(addressKeyOf(address));
    if (current !== undefined) Object.assign(current, { protocol, isProbed: true });
  }
}

/**
 * True when a broker completed the handshake but has not responded to the next request, as happens without an active
 * controller. A broker that has frozen since then fails the next handshake.
 */
export function isRequestStalled({ isBroker, error }: ConnectionEvent): boolean {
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

interface Diagnosis {
  readonly text: Message;
  /**
   * The chance that retrying succeeds: 'some' if a process listens and may become ready, 'little' if a broker would
   * have to start there.
   */
  readonly recoveryChance: 'some' | 'little' | 'none';
  /** True when a client properties file would help. */
  readonly needsClientConfig?: boolean;
}

/** Returns `host:port`. Brokers advertise 127.0.0.1 where users type localhost, so both get the same name. */
export function addressKeyOf({ host, port }: Pick<ConnectionEvent, 'host' | 'port'>): string {
  return `${connectsToLoopback(host) ? 'localhost' : host}:${port}`;
}

/** The non-Kafka protocol that the client detected in a response. The client does not retry such a port. */
function protocolFrom(error: KafkaError | undefined): AddressState['protocol'] {
  if (hasReason(error, 'speaks-http')) return 'HTTP';
  return hasReason(error, 'speaks-tls') ? 'TLS' : undefined;
}

function diagnose(address: AddressState, { env }: CommandContext): Diagnosis {
  const { host, port, state, error, isBroker = false } = address;
  const { protocol = protocolFrom(error) } = address;
  const name = addressKeyOf(address);
  const authenticationFailure = authenticationErrorText(name, error);
  const needsClientConfig = hasReason(error, 'needs-login', 'server-certificate-untrusted');
  if (authenticationFailure !== undefined)
    return { text: authenticationFailure, recoveryChance: 'none', needsClientConfig };
  if (protocol === 'HTTP') return { text: `${name} is an HTTP server, not a Kafka broker`, recoveryChance: 'none' };
  if (protocol === 'TLS') {
    const hint =
      'put security.protocol=SSL (or SASL_SSL) into a file and name it with --command-config or OTTLA_COMMAND_CONFIG';
    return { text: `${name} speaks TLS: ${hint}`, recoveryChance: 'none', needsClientConfig: true };
  }
  if (isBroker && !isRequestStalled(address)) {
    const hint = 'it may require authentication: security.protocol=SASL_PLAINTEXT, sasl.mechanism and sasl.jaas.config';
    return {
      text: `the broker at ${name} closes the connection; ${hint}`,
      recoveryChance: 'little',
      needsClientConfig: true,
    };
  }
  if (isUnreachable(error)) {
    const { text, message, hint, node } = explainNoBroker(name, { host, port }, env);
    return node?.state === 'stopped'
      ? { text: joinMessages([message, hint], '.\n'), recoveryChance: 'none' }
      : { text, recoveryChance: 'little' };
  }
  if (state === 'connecting') return { text: `${name} does not answer`, recoveryChance: 'little' };
  if (connectsToLoopback(host) && nodeOnPort(port, env)?.isStarting === true)
    return { text: `the broker at ${name} is starting, and needs its controllers`, recoveryChance: 'some' };
  return { text: `${name} accepts connections and does not answer`, recoveryChance: 'some' };
}
