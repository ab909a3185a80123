import { lookup } from 'node:dns/promises';
import { findingOf } from '../../../admin/doctor/rule.ts';
import type { Finding } from '../../../admin/doctor/types.ts';
import { NO_SUGGESTION, type OptionalSuggestion, suggest } from '../../../admin/inspect/suggestion.ts';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { causesOf } from '../../../common/base/errors.ts';
import { connectsToLoopback } from '../../../common/base/hosts.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { hasReason, PeerError } from '../../../common/network/errors.ts';
import { tunnelTo } from '../../../common/network/tunnels.ts';
import { runningNodes } from '../../../instances/running-nodes.ts';
import { detectPortProtocol } from '../../connection/port-protocol.ts';
import { commandConfigExportLine } from '../../connection/security/local-settings.ts';
import type { CommandContext } from '../../framework/context.ts';
import { offlineNodeAt } from '../../instances/offline-nodes.ts';
import { javaMessageOf } from '../../java/errors.ts';
import { isListening, securityOptionsHint, startCommandFor } from '../../targeting/local-broker.ts';
import { type ConnectionRule, connectionProblemOf } from './connection-problems.ts';

/** The doctor's attempt to connect. */
export interface FailedAttempt {
  readonly error: unknown;
  readonly securityProtocol: string;
  /** The addresses, as `host:port`, that responded like a broker and then closed the connection. */
  readonly closedByBroker: ReadonlySet<string>;
  /** True when a broker has responded to a request, and has not closed the connection for lack of authentication. */
  readonly hasResponded: boolean;
}

/** Explains why no broker responds at these addresses: one finding per address. */
export async function diagnoseUnreachable(
  addresses: string,
  attempt: FailedAttempt,
  io: CommandContext,
): Promise<Finding[]> {
  const texts = addresses.split(',').map((address) => address.trim());
  return Promise.all(texts.map((address) => examineAddress(address, attempt, io)));
}

async function examineAddress(address: string, attempt: FailedAttempt, io: CommandContext): Promise<Finding> {
  const { error } = attempt;
  const finding = (
    rule: ConnectionRule,
    message: string,
    suggestion = NO_SUGGESTION,
    evidence: string[] = [],
  ): Finding => findingOf(rule, { severity: 'problem', sentence: message, evidence, ...suggestion });
  const hostPort = parseHostPort(address);
  if (hostPort === undefined)
    return finding('wrong-address', `The address of a broker is HOST:PORT, received ${address}.`);
  const { host, port } = hostPort;
  const { tunnels = [], guard } = io.target.resolved ?? {};
  const local = tunnelTo(tunnels, hostPort) ?? hostPort;
  const isResolvable =
    connectsToLoopback(local.host) || (await lookup(local.host).catch(() => undefined)) !== undefined;
  if (!isResolvable) return finding('unknown-host', `There is no host named ${local.host}.`);
  const isDropped = hasTimedOut(error) && guard?.reachability?.hasAccepted(hostPort) === false;
  if (isDropped || !(await isListening(local.host, local.port))) {
    const nothingListens = (explanation: string, suggestion: OptionalSuggestion, evidence: string[]): Finding =>
      finding('nothing-listens', `Nothing listens at ${address}: ${explanation}.`, suggestion, evidence);
    if (local !== hostPort)
      return nothingListens(`its tunnel at ${local.host}:${local.port} is not open`, NO_SUGGESTION, []);
    const node = offlineNodeAt({ host, port }, io.env);
    if (node !== undefined) {
      const evidence = node.addresses === '' ? [] : [`clients can use ${node.addresses}`];
      return nothingListens(node.text, suggest('To start it again', node.command), evidence);
    }
    const others = runningNodes(io.env).filter(({ roles }) => roles.includes('broker'));
    const elsewhere = others.map(({ bootstrapServers }) => `another broker runs at ${bootstrapServers}`);
    const command = connectsToLoopback(host) && others.length === 0 ? startCommandFor(port) : null;
    const evidence = command === null ? elsewhere : [securityOptionsHint(io.env) ?? []].flat();
    return nothingListens('the broker does not run', suggest('To start a broker', command), evidence);
  }
  const reason = javaMessageOf(error);
  if (attempt.hasResponded && hasTimedOut(error)) {
    const message = `The broker at ${address} has answered at first, and then not in time. It or this machine is overloaded, or a fault rule delays its responses.`;
    return finding('no-answer', message, NO_SUGGESTION, [reason]);
  }
  const peerError = causesOf(error).find((cause) => cause instanceof PeerError);
  const isKnownTls = peerError?.reason === 'speaks-tls' && peerError.address === `${host}:${port}`;
  // `silent`: the peer accepted the connection but never responded.
  const isUnresponsive = peerError?.kind === 'silent';
  const requiresSasl = attempt.closedByBroker.has(`${host}:${port}`);
  // Skip the probe when the protocol is known, because the broker would report it as a misconfigured client.
  const isKnownPlain = requiresSasl && !attempt.securityProtocol.endsWith('SSL');
  const protocol = isKnownTls ? 'TLS' : isKnownPlain ? undefined : await detectPortProtocol(host, port, io);
  // A broker that requires authentication either responds or closes the connection.
  const isPlaintext = protocol !== 'TLS' && !requiresSasl && !isUnresponsive;
  const probe = { isTls: protocol === 'TLS', isPlaintext, requiresSasl };
  const problem = connectionProblemOf(address, error, attempt.securityProtocol, probe);
  if (problem !== undefined) {
    const { rule, sentence: message } = problem;
    const lacksSettings = ['tls-port', 'missing-login', 'certificate-untrusted'].includes(rule);
    const command = lacksSettings ? commandConfigExportLine([address], io) : undefined;
    const suggestion = suggest('To give the commands in this shell the settings for that broker', command);
    return finding(rule, message, suggestion, rule === 'wrong-mechanism' ? [reason] : []);
  }
  // The port of an ottla broker speaks HTTP, too.
  if (protocol === 'HTTP' && !isConfigError(error)) {
    return finding('http-port', `${address} is an HTTP server, and not a Kafka broker.`);
  }
  if (isUnresponsive) {
    const message = `${address} accepts connections and then says nothing. The process there is frozen (kill -STOP, a debugger, a paused container) or overloaded, or it is no Kafka broker.`;
    return finding('silent-port', message);
  }
  const message = `${address} accepts connections, but does not answer as a broker does. It may require authentication: put security.protocol=SASL_PLAINTEXT, sasl.mechanism and sasl.jaas.config into a file and name it with --command-config.`;
  return finding('no-answer', message, NO_SUGGESTION, [reason]);
}

function hasTimedOut(error: unknown): boolean {
  return error instanceof KafkaError && error.errorName === 'REQUEST_TIMED_OUT';
}

function isConfigError(error: unknown): boolean {
  const isInvalid = error instanceof KafkaError && error.errorName === 'INVALID_CONFIG';
  return isInvalid || hasReason(error, 'needs-login', 'speaks-plaintext', 'speaks-tls');
}
