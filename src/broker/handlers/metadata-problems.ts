import { isNamedLikeStreamsTopic } from '../../base/internal-topics.ts';
import { similarName } from '../../base/text/closest.ts';
import { CONTAINER_LISTENER } from '../../configs/container-listener.ts';
import { ErrorCode } from '../../protocol/error-codes.ts';
import type { MetadataResponseInput } from '../../protocol/messages/03-metadata.ts';
import { LOOP_COUNT } from '../listeners/client-problems.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

/** A request with more topics comes from a tool or a page, and not from a client that reads or writes them. */
const MAX_TOPICS = 10;
/** Kafka Streams gives these ids to its clients (ClientUtils). */
const STREAMS_CLIENT_ID = /-(?:StreamThread|StateUpdater)-\d|-admin$/;

/** Notes topics that do not exist, and addresses that the client probably cannot reach. */
export function noteProblems(services: BrokerServices, context: RequestContext, response: MetadataResponseInput): void {
  const { topics } = response;
  if (!topics || topics.length === 0 || topics.length > MAX_TOPICS || context.clientId.startsWith('ottla-')) return;
  let isAllHere = true;
  let isAnyHere = false;
  for (const { errorCode = 0, name, partitions = [] } of topics) {
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && name) noteUnknownTopic(services, context, name);
    isAllHere &&= errorCode === 0 && partitions.every(({ leaderId }) => leaderId === services.nodeId);
    isAnyHere ||= partitions.some(({ leaderId }) => leaderId === services.nodeId);
  }
  // A client that needs a partition of this broker must connect to the address in this response.
  const told = response.brokers?.find((broker) => broker.nodeId === services.nodeId);
  if (isAnyHere && told !== undefined) noteAddress(services, context, told, isAllHere);
}

function noteUnknownTopic({ listeners, image, logger }: BrokerServices, context: RequestContext, topic: string): void {
  // A Streams application asks for its internal topics several times before it creates them.
  if (isNamedLikeStreamsTopic(topic) && STREAMS_CLIENT_ID.test(context.clientId)) return;
  const describe = () => `asks for topic ${topic}, which does not exist`;
  const problem = listeners.problems.note('unknown-topic', context.connection, context.clientId, describe, { topic });
  if (problem.count !== LOOP_COUNT) return;
  const similar = similarName(
    topic,
    Array.from(image.topics(), ({ name }) => name),
  );
  logger.warn(`${problem.sentence}${similar === undefined ? '' : `; ${similar} exists`}`);
}

/** @param mustConnect true when the client can do nothing without a connection to this address */
export function noteAddress(
  { listeners: { problems } }: BrokerServices,
  { connection, clientId }: RequestContext,
  told: { readonly host?: string | undefined; readonly port?: number | undefined },
  mustConnect: boolean,
): void {
  const { host = '', port = 0 } = told;
  if (connection.hasWorked || isSameAddress(host, port, connection)) return;
  const { remoteAddress, localAddress, localPort } = connection;
  const isOnThisMachine = isLoopback(remoteAddress) || remoteAddress === localAddress;
  // The doctor can try the address for a client on this machine. From another machine, a loopback address is surely wrong.
  const isGuess = !isOnThisMachine && !isLoopback(host);
  if (isGuess && !mustConnect) return;
  const describe = (): string =>
    `asks for the addresses of the brokers and then never comes: it was told ${host}:${port} and probably cannot reach that address from there`;
  problems.note('unreachable-address', connection, clientId, describe, {
    isGuess,
    isAddressLocal: !isOnThisMachine && isLoopback(host) && port === localPort,
    ...(isOnThisMachine && { toldOnThisMachine: { host, port } }),
  });
}

const isLoopback = (host: string): boolean => /^(?:localhost|::1|127\..*)$/i.test(host);

/** True when the client has come to the address that it is told. Behind a forwarded port it only seems so, which no broker can know. */
function isSameAddress(host: string, port: number, { localAddress, localPort, listener }: ConnectionInfo): boolean {
  if (listener.name === CONTAINER_LISTENER) return port === localPort;
  return port === localPort && (host === localAddress || (host === 'localhost' && isLoopback(localAddress)));
}
