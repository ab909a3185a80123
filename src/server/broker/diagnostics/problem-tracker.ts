import { DOCTOR_CLIENT_ID } from '../../../common/base/client-ids.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { setNewest } from '../../../common/base/get-or-insert.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { REJECTION_RETENTION_MS } from '../../../common/protocol/expected-errors.ts';
import {
  type ClientIdentity,
  type ClientProblemKind,
  formatClient,
  type ProblemReport,
  type ProblemSubject,
  type RemovedFeature,
  truncateName,
} from '../listeners/client-problems.ts';

/** Something that went wrong between one client and this broker, once or again and again. */
export interface ClientProblem {
  readonly kind: ClientProblemKind;
  readonly clientId: string;
  readonly address: string;
  readonly subject: ProblemSubject;
  /** The message for the log and for the doctor, without an initial capital or a full stop. */
  readonly message: string;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly count: number;
}

interface OldClient extends ClientProblem {
  /** When the connection was opened that the message describes. */
  readonly connectedMs: number;
  lastMs: number;
  count: number;
}

/** Beyond this number, the oldest problem is evicted. */
const MAX_PROBLEMS = 200;
/** Further old clients are counted together. None is evicted, because its next request would evict another. */
const MAX_OLD_CLIENTS = 200;
/** Further old clients are not logged. */
const MAX_LOGGED_OLD_CLIENTS = 1000;
/** A client can use a new name each time, so the warnings in a minute are limited for each kind of problem. */
const MAX_WARNINGS = 20;
const WARNING_PERIOD_MS = 60_000;

/**
 * Tracks client problems for `ottla doctor`. It is written only for rejected, outdated or unusual requests, never on
 * the normal path.
 */
export class ClientProblems {
  readonly #clock: Clock;
  /** The problem that happened last is the last entry. */
  readonly #problems = new Map<string, ClientProblem>();
  readonly #dropped = new Map<ClientProblemKind, ClientProblem>();
  /** Old clients may be healthy and busy, so they are updated in place, and displace no other problem. */
  readonly #oldClients = new Map<string, OldClient>();
  /** Survives {@link clear}, so that a test suite logs a client once. */
  readonly #loggedOldClients = new Set<string>();
  readonly #warnings = new Map<ClientProblemKind, { readonly untilMs: number; count: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records a problem, and logs it if the report has a logger. */
  report(report: ProblemReport): void {
    const { logger, isAlwaysLogged } = report;
    const problem = this.#record(report);
    const { count, message, subject } = problem;
    if (logger === undefined || (count > 1 && subject.quota !== undefined)) return;
    if (isAlwaysLogged && count === 1) logger.warn(message);
    else if (subject.tlsFailure === undefined) this.#log(logger, problem);
    // Clients keep retrying a handshake, so it is logged only at powers of ten.
    else if (Number.isInteger(Math.log10(count))) logger.warn(`${message} (${count} times)`);
  }

  /** Records a problem, and returns it with its occurrence count. */
  #record({ kind, client, clientId, describe, subject = {} }: ProblemReport): ClientProblem {
    const { remoteAddress: address } = client;
    const reportedClientId = client.clientSoftwareName === DOCTOR_CLIENT_ID ? DOCTOR_CLIENT_ID : clientId;
    const key = keyOf(kind, address, reportedClientId, subject);
    const nowMs = this.#clock.nowMs();
    const existing = this.#problems.get(key);
    const problem: ClientProblem =
      existing === undefined
        ? {
            kind,
            clientId: truncateName(reportedClientId),
            address,
            subject,
            message: `${formatClient(client, clientId)} ${describe()}`,
            firstMs: nowMs,
            lastMs: nowMs,
            count: 1,
          }
        : { ...existing, lastMs: nowMs, count: existing.count + 1 };
    const evicted = setNewest(this.#problems, key, problem, MAX_PROBLEMS);
    if (evicted !== undefined) this.#countDropped(evicted, nowMs);
    return problem;
  }

  /** An evicted problem is still counted, except an unconfirmed one, which the doctor could no longer verify. */
  #countDropped({ kind, subject, firstMs, lastMs }: ClientProblem, nowMs: number): void {
    if (kind === 'unreachable-address' || subject.leniency !== undefined || nowMs - lastMs > REJECTION_RETENTION_MS)
      return;
    const last = this.#dropped.get(kind);
    const existing = last !== undefined && nowMs - last.lastMs <= REJECTION_RETENTION_MS ? last : { firstMs, count: 0 };
    const message = `more clients have a problem of the kind "${kind}" than a broker can list`;
    const aggregate = { kind, clientId: '', address: '', subject: { isUncertain: true }, message };
    this.#dropped.set(kind, { ...aggregate, firstMs: existing.firstMs, lastMs, count: existing.count + 1 });
  }

  /** Records that a client needs what Kafka 4 has removed, and logs it once. It is cheap enough for every request. */
  reportRemovedFeature(
    logger: Logger,
    client: ClientIdentity & { readonly connectedMs?: number },
    clientId: string,
    feature: RemovedFeature,
  ): void {
    const { id, isRejected = false } = feature;
    const { remoteAddress: address, connectedMs = 0 } = client;
    const name = truncateName(clientId);
    const ownKey = `${isRejected} ${id} ${address} ${name}`;
    const isListed = this.#oldClients.size < MAX_OLD_CLIENTS || this.#oldClients.has(ownKey);
    const key = isListed ? ownKey : `${isRejected}`;
    const nowMs = this.#clock.nowMs();
    const existing = this.#oldClients.get(key);
    // A client that has connected again may have followed the advice, and need the next one.
    if (existing !== undefined && connectedMs <= existing.connectedMs) {
      existing.lastMs = nowMs;
      existing.count++;
      return;
    }
    const problem: OldClient = {
      kind: 'old-client',
      ...(isListed
        ? { clientId: name, address, message: `${formatClient(client, clientId)} ${formatRemoval(feature)}` }
        : { clientId: '', address: '', message: 'more clients need what Kafka 4 has removed than a broker can list' }),
      subject: isRejected ? {} : { leniency: 'old-clients' },
      connectedMs,
      firstMs: existing?.firstMs ?? nowMs,
      lastMs: nowMs,
      count: (existing?.count ?? 0) + 1,
    };
    this.#oldClients.set(key, problem);
    if (this.#loggedOldClients.has(key) || this.#loggedOldClients.size >= MAX_LOGGED_OLD_CLIENTS) return;
    this.#loggedOldClients.add(key);
    this.#log(logger, problem);
  }

  /** Logs a problem. Clients retry, so only its first time is a warning. */
  #log(logger: Logger, { kind, message, count }: ClientProblem): void {
    const warningCount = count === 1 ? this.#countWarning(kind) : Number.POSITIVE_INFINITY;
    if (warningCount < MAX_WARNINGS) logger.warn(message);
    else if (warningCount > MAX_WARNINGS) logger.debug?.(message);
    else logger.warn(`${message}; similar messages are suppressed for up to a minute`);
  }

  #countWarning(kind: ClientProblemKind): number {
    const nowMs = this.#clock.monotonicMs();
    const period = this.#warnings.get(kind);
    if (period !== undefined && nowMs < period.untilMs) return ++period.count;
    this.#warnings.set(kind, { untilMs: nowMs + WARNING_PERIOD_MS, count: 1 });
    return 1;
  }

  /** Drops a problem that has proved wrong. */
  withdraw(
    kind: ClientProblemKind,
    { remoteAddress, clientId }: ClientIdentity & { readonly clientId: string },
    subject: ProblemSubject = {},
  ): void {
    if (this.#problems.size > 0) this.#problems.delete(keyOf(kind, remoteAddress, clientId, subject));
  }

  clear(): void {
    this.#problems.clear();
    this.#dropped.clear();
    this.#oldClients.clear();
  }

  /** The tracked problems. Those of one kind have the newest last. */
  all(): ClientProblem[] {
    return [...this.#dropped.values(), ...this.#oldClients.values(), ...this.#problems.values()];
  }
}

function keyOf(kind: ClientProblemKind, address: string, clientId: string, subject: ProblemSubject): string {
  const { topic, group, reason, leniency, denied = {} } = subject;
  const names = [clientId, topic, group, reason, leniency, ...Object.values<string>(denied)];
  return JSON.stringify([kind, address, subject.quota, subject.tlsFailure, ...names.map(truncateName)]);
}

function formatRemoval({ isRejected, describe }: RemovedFeature): string {
  const { action, onKafka4, advice } = describe();
  const outcome = isRejected ? `Like Kafka 4, this broker ${onKafka4}` : `That works here, but Kafka 4 ${onKafka4}`;
  return `${action}. ${outcome}. ${advice}`;
}
