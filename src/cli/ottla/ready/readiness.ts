import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { wrongBrokerText } from '../../../client/connections/broker-identity.ts';
import { unreachableError } from '../../../client/connections/reachability-tracker.ts';
import { KafkaClient } from '../../../client/index.ts';
import { withClientDefaults } from '../../../client/timeout-defaults.ts';
import { pollUntil, withTimeout } from '../../../common/base/async/deadline.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { connectsToLoopback } from '../../../common/base/hosts.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { silentLogger } from '../../../common/base/logger.ts';
import { fullDurationText } from '../../../common/base/text/durations.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { hasReason } from '../../../common/network/errors.ts';
import { tunnelTo } from '../../../common/network/tunnels.ts';
import { nodeOnPort } from '../../../instances/running-nodes.ts';
import { isSeeding } from '../../../instances/seeding.ts';
import { adminTimeoutProperties, endpointsOf, mayBeListening, openTarget } from '../../connection/ottla-session.ts';
import { authenticationErrorText } from '../../framework/authentication-errors.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, type ErrorCode } from '../../framework/error.ts';
import type { CommandResult } from '../../framework/render.ts';
import { explainNoBroker, offlineNodeAt } from '../../instances/offline-nodes.ts';
import { findTarget } from '../../targeting/target.ts';
import { ClusterNotRunningError } from '../../targeting/target-options.ts';

export interface ReadyOptions {
  /** The timeout in ms. */
  readonly wait?: number;
  readonly topic?: readonly string[];
}

/** The reason why the brokers cannot be used yet. */
type Problem = readonly [code: ErrorCode, reason: string];

const NO_BROKER: Problem = ['BROKER_UNREACHABLE', 'no broker is running'];
const POLL_INTERVAL_MS = 100;
/** The response timeout for a local node. A broker that accepts connections but does not respond is not ready. */
const LOCAL_RESPONSE_TIMEOUT_MS = 2000;
/**
 * The response timeout for any other broker, including TLS and authentication. A local port may be a tunnel to a remote
 * broker.
 */
const RESPONSE_TIMEOUT_MS = 10_000;
/** The default `--wait` on a terminal, for a local broker that may be starting. */
const STARTUP_WAIT_MS = 10_000;

/** The problem when clients on this machine reach no advertised address, or the wrong broker. */
async function addressProblem(admin: KafkaClient, isLocal: boolean, io: CommandContext): Promise<Problem | undefined> {
  const addressMonitor = admin.environment.guard?.reachability;
  const { tunnels } = admin.config;
  const probeAddresses = async (): Promise<void> => {
    for (const broker of admin.metadata.brokers.values()) {
      await admin.network.probeAddress(broker);
      if (addressMonitor?.unreachable !== undefined) return;
    }
    const tunneled = [...admin.metadata.brokers.values()].filter((broker) => tunnelTo(tunnels, broker));
    await Promise.allSettled(tunneled.map((broker) => admin.network.connect(broker)));
  };
  await withTimeout(
    io.clock,
    isLocal ? LOCAL_RESPONSE_TIMEOUT_MS : admin.config.setupTimeoutMs + RESPONSE_TIMEOUT_MS,
    probeAddresses(),
  );
  const [misrouted] = admin.environment.guard?.misrouted.values() ?? [];
  if (misrouted !== undefined) return ['BROKER_UNREACHABLE', wrongBrokerText(misrouted, tunnels)];
  // A node in a container rightly advertises the port that the host publishes, so its health check only gets the warning.
  const [first] = addressMonitor?.unreachable?.brokers ?? [];
  if (isLocal || first === undefined || addressMonitor?.unreachable?.isFinal !== true) return undefined;
  return ['BROKER_UNREACHABLE', unreachableError(addressMonitor.unreachable, first).message];
}

async function topicProblem(
  admin: KafkaClient,
  topics: readonly string[],
  io: CommandContext,
): Promise<Problem | undefined> {
  const names = (await listTopics(admin)).map(({ name }) => name);
  if (isSeeding(admin.metadata.clusterId ?? '', io.env)) return ['BROKER_NOT_AVAILABLE', 'its seed is being written'];
  const missing = topics.filter((topic) => !names.includes(topic));
  if (missing.length > 0) return ['UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${missing.join(', ')}`];
  if (topics.length === 0) return undefined;
  for (const [topic, result] of await describeTopics(admin, topics)) {
    if (result instanceof KafkaError) return [result.errorName as ErrorCode, result.message];
    if (result.partitions.some(({ leader }) => leader === null))
      return ['LEADER_NOT_AVAILABLE', `topic ${topic} has a partition without a leader`];
  }
  return undefined;
}

/** Throws when authentication fails or the address is a controller's, because a retry would not help. */
async function checkReadiness(
  addresses: string,
  settings: Properties,
  topics: readonly string[],
  remainingMs: number,
  io: CommandContext,
): Promise<Problem | undefined> {
  if (!(await mayBeListening(addresses, io))) return NO_BROKER;
  const isLocal = endpointsOf(addresses, io).every(
    ({ host, port }) => connectsToLoopback(host) && nodeOnPort(port, io.env) !== undefined,
  );
  const responseTimeoutMs = isLocal
    ? LOCAL_RESPONSE_TIMEOUT_MS
    : Math.round(Math.min(RESPONSE_TIMEOUT_MS, Math.max(remainingMs, LOCAL_RESPONSE_TIMEOUT_MS)));
  const properties = withClientDefaults(
    adminTimeoutProperties(responseTimeoutMs).set('client.id', 'ottla-ready'),
    settings,
  );
  let admin: KafkaClient | undefined;
  try {
    const { clock, random } = io;
    admin = await KafkaClient.create('admin', properties, {
      clock,
      random,
      logger: silentLogger,
      guard: io.target.resolved?.guard,
    });
    return (await topicProblem(admin, topics, io)) ?? (await addressProblem(admin, isLocal, io));
  } catch (error) {
    if (!(error instanceof KafkaError)) return ['FAILED', messageOf(error)];
    if (hasReason(error, 'no-broker')) return NO_BROKER;
    if (hasReason(error, 'controller-listener')) throw error;
    const failure = authenticationErrorText(addresses, error);
    if (failure !== undefined) throw new CommandError(error.errorName as ErrorCode, failure);
    return error.errorName === 'REQUEST_TIMED_OUT'
      ? ['BROKER_UNREACHABLE', 'it accepts connections but does not answer like a broker']
      : [error.errorName as ErrorCode, error.message];
  } finally {
    admin?.close();
  }
}

/** True when the target names a local instance that is not running, or not yet. */
function isTargetNotRunning(io: CommandContext): Promise<boolean> {
  return findTarget({}, io).then(
    () => false,
    (error: unknown) => error instanceof ClusterNotRunningError,
  );
}

/** True when nothing listens at an address of this machine, and no stopped cluster explains that. */
function mayBeStarting(addresses: string, problem: Problem | undefined, io: CommandContext): boolean {
  const [first] = problem === NO_BROKER ? endpointsOf(addresses, io) : [];
  if (first === undefined || !connectsToLoopback(first.host)) return false;
  return (offlineNodeAt(first, io.env)?.state ?? 'starting') === 'starting';
}

/** Retries until the brokers are ready. Throws CommandError on timeout. */
export async function waitUntilReady(
  options: ReadyOptions,
  io: CommandContext,
): Promise<CommandResult<{ ready: true; bootstrapServers: string }>> {
  const { wait = 0, topic = [] } = options;
  // The address is looked up each time, because the broker may start later and on any port.
  const check = async (remainingMs = 0) => {
    const { target, settings } = await openTarget(io, { printsAddress: true });
    const { bootstrapServers } = target;
    return {
      bootstrapServers,
      problem: await checkReadiness(
        bootstrapServers,
        settings,
        topic,
        wait > 0 ? remainingMs : RESPONSE_TIMEOUT_MS,
        io,
      ),
    };
  };
  let last: Awaited<ReturnType<typeof check>> | undefined;
  await pollUntil({ clock: io.clock, timeoutMs: wait, pauseMs: POLL_INTERVAL_MS }, async (remainingMs) => {
    last = remainingMs > 0 && (await isTargetNotRunning(io)) ? undefined : await check(remainingMs);
    return last !== undefined && last.problem === undefined;
  });
  // The timeout may have expired before the named instance was running.
  const { bootstrapServers, problem } = last ?? (await check());
  if (problem === undefined)
    return { json: { ready: true, bootstrapServers }, text: `ottla: ${bootstrapServers} is ready` };
  const couldWait = options.wait === undefined && mayBeStarting(bootstrapServers, problem, io);
  if (couldWait && io.terminal.stderr) {
    io.stderr.write(
      `ottla: no broker at ${bootstrapServers} yet; waiting up to ${fullDurationText(STARTUP_WAIT_MS)}\n`,
    );
    return waitUntilReady({ ...options, wait: STARTUP_WAIT_MS }, io);
  }
  if (wait > 0) io.stderr.write(`ottla: waited ${fullDurationText(wait)}\n`);
  const [code, reason] = problem;
  const [first] = problem === NO_BROKER && io.terminal.stderr ? endpointsOf(bootstrapServers, io) : [];
  if (first === undefined) {
    const details = couldWait ? { hint: 'To wait for a broker that is starting, add --wait 10s' } : {};
    throw new CommandError(code, `${bootstrapServers} is not ready: ${reason}`, details);
  }
  const { message, hint } = explainNoBroker(bootstrapServers, first, io.env);
  throw new CommandError(code, message, { hint });
}
