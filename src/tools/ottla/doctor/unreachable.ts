import { lookup } from 'node:dns/promises';
import { causesOf } from '../../../base/errors.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { findingOf } from '../../../doctor/rule.ts';
import type { Finding } from '../../../doctor/types.ts';
import { NO_SUGGESTION, type OptionalSuggestion, suggest } from '../../../inspect/suggestion.ts';
import { runningNodes } from '../../../instances/running-nodes.ts';
import { hasReason, PeerError } from '../../../network/errors.ts';
import { tunnelTo } from '../../../network/tunnels.ts';
import { protocolAt } from '../../connection/port-protocol.ts';
import { localExportLine } from '../../connection/security/local-settings.ts';
import type { CommandContext } from '../../framework/context.ts';
import { absentNodeAt } from '../../instances/absent-nodes.ts';
import { isListening, LOCAL_HOST, protectionReminder, serveCommand } from '../../instances/local-broker.ts';
import { javaMessageOf } from '../../kafka/java/errors.ts';
import { type ConnectionRule, connectionProblemOf } from './connection-problems.ts';

/** The doctor's attempt to connect. */
export interface FailedAttempt {
  readonly error: unknown;
  readonly securityProtocol: string;
  /** The addresses, as `host:port`, that responded like a broker and then closed the connection. */
  readonly hungUp: ReadonlySet<string>;
  /** True when a broker has responded to a request, and has not closed the connection for lack of authentication. */
  readonly hasAnswered: boolean;
}

/** Explains why no broker responds at these addresses: one finding per address. */
export async function unreachable(addresses: string, attempt: FailedAttempt, io: CommandContext): Promise<Finding[]> {
  const texts = addresses.split(',').map((address) => address.trim());
  return Promise.all(texts.map((address) => examineAddress(address, attempt, io)));
}

async function examineAddress(address: string, attempt: FailedAttempt, io: CommandContext): Promise<Finding> {
  const { error } = attempt;
  const finding = (rule: ConnectionRule, sentence: string, help = NO_SUGGESTION, evidence: string[] = []): Finding =>
    findingOf(rule, { severity: 'problem', sentence, evidence, ...help });
  const place = parseHostPort(address);
  if (place === undefined)
    return finding('wrong-address', `The address of a broker is HOST:PORT, received ${address}.`);
  const { host, port } = place;
  const { tunnels = [], guard } = io.target.resolved ?? {};
  const local = tunnelTo(tunnels, place) ?? place;
  const isKnown = LOCAL_HOST.test(local.host) || (await lookup(local.host).catch(() => undefined)) !== undefined;
  if (!isKnown) return finding('unknown-host', `There is no host named ${local.host}.`);
  const isDropped = hasTimedOut(error) && guard?.addresses?.hasAccepted(place) === false;
  if (isDropped || !(await isListening(local.host, local.port))) {
    const nothingListens = (why: string, help: OptionalSuggestion, evidence: string[]): Finding =>
      finding('nothing-listens', `Nothing listens at ${address}: ${why}.`, help, evidence);
    if (local !== place)
      return nothingListens(`its tunnel at ${local.host}:${local.port} is not open`, NO_SUGGESTION, []);
    const node = absentNodeAt({ host, port }, io.env);
    if (node !== undefined) {
      const evidence = node.addresses === '' ? [] : [`clients can use ${node.addresses}`];
      return nothingListens(node.text, suggest('To start it again', node.command), evidence);
    }
    const others = runningNodes(io.env).filter(({ roles }) => roles.includes('broker'));
    const elsewhere = others.map(({ bootstrapServers }) => `another broker runs at ${bootstrapServers}`);
    const command = LOCAL_HOST.test(host) && others.length === 0 ? serveCommand(port) : null;
    const evidence = command === null ? elsewhere : [protectionReminder(io.env) ?? []].flat();
    return nothingListens('the broker does not run', suggest('To start a broker', command), evidence);
  }
  const reason = javaMessageOf(error);
  if (attempt.hasAnswered && hasTimedOut(error)) {
    const sentence = `The broker at ${address} has answered at first, and then not in time. It or this machine is overloaded, or a fault rule delays its responses.`;
    return finding('no-answer', sentence, NO_SUGGESTION, [reason]);
  }
  const peerError = causesOf(error).find((cause) => cause instanceof PeerError);
  const isTold = peerError?.reason === 'speaks-tls' && peerError.address === `${host}:${port}`;
  const isSilent = peerError?.kind === 'silent';
  const requiresSasl = attempt.hungUp.has(`${host}:${port}`);
  // A broker would report a needless probe as a client with wrong settings.
  const isKnownPlain = requiresSasl && !attempt.securityProtocol.endsWith('SSL');
  const protocol = isTold ? 'TLS' : isKnownPlain ? undefined : await protocolAt(host, port, io);
  // A broker that requires authentication either responds or closes the connection.
  const isPlain = protocol !== 'TLS' && !requiresSasl && !isSilent;
  const found = { isTls: protocol === 'TLS', isPlain, requiresSasl };
  const problem = connectionProblemOf(address, error, attempt.securityProtocol, found);
  if (problem !== undefined) {
    const { rule, sentence } = problem;
    const lacksSettings = ['tls-port', 'missing-login', 'certificate-untrusted'].includes(rule);
    const command = lacksSettings ? localExportLine([address], io) : undefined;
    const help = suggest('To give the commands in this shell the settings for that broker', command);
    return finding(rule, sentence, help, rule === 'wrong-mechanism' ? [reason] : []);
  }
  // The port of an ottla broker speaks HTTP, too.
  if (protocol === 'HTTP' && !isAboutSettings(error)) {
    return finding('http-port', `${address} is an HTTP server, and not a Kafka broker.`);
  }
  if (isSilent) {
    const sentence = `${address} accepts connections and then says nothing. The process there is frozen (kill -STOP, a debugger, a paused container) or overloaded, or it is no Kafka broker.`;
    return finding('silent-port', sentence);
  }
  const sentence = `${address} accepts connections, but does not answer as a broker does. It may require authentication: put security.protocol=SASL_PLAINTEXT, sasl.mechanism and sasl.jaas.config into a file and name it with --command-config.`;
  return finding('no-answer', sentence, NO_SUGGESTION, [reason]);
}

function hasTimedOut(error: unknown): boolean {
  return error instanceof KafkaError && error.errorName === 'REQUEST_TIMED_OUT';
}

function isAboutSettings(error: unknown): boolean {
  const isInvalid = error instanceof KafkaError && error.errorName === 'INVALID_CONFIG';
  return isInvalid || hasReason(error, 'needs-login', 'speaks-plaintext', 'speaks-tls');
}
