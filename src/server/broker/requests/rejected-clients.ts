import type { Operation, ResourceType } from '../../../common/protocol/acls.ts';
import type { RequestHeader } from '../../../common/protocol/header.ts';
import { formatPrincipal } from '../../../common/security/principal.ts';
import { type ClientProblems, formatDenial } from '../listeners/client-problems.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { RegisteredHandler } from './handler.ts';
import type { RequestContext } from './request-context.ts';
import type { BrokerServices } from './services.ts';

/**
 * The libraries with the first version that works with Kafka 4, which removed the requests from before Kafka 2.1 (KIP-896).
 * `pattern` matches the name that the library gives itself, or its default client id.
 */
const LIBRARIES: readonly { readonly pattern: RegExp; readonly supported: string }[] = [
  {
    pattern: /^(?:apache-kafka-java$|(?:consumer|producer|adminclient)-)/,
    supported: "Kafka's Java client from 2.1 on",
  },
  { pattern: /rdkafka|^confluent-kafka/, supported: 'librdkafka from 1.8.2 on' },
  { pattern: /^sarama/, supported: 'Sarama from 1.29.1 on, with Config.Version V2_1_0_0 or later' },
  { pattern: /^kafka-python/, supported: 'kafka-python from 2.0.2 on' },
  { pattern: /^kafkajs/, supported: 'KafkaJS from 1.15 on' },
];

/** Records a client that is too old for Kafka 4. Returns the log message, also for a version that is too new. */
export function reportUnsupportedVersion(
  problems: ClientProblems,
  { name, versions }: RegisteredHandler,
  header: RequestHeader,
  connection: ConnectionInfo,
): string {
  const { apiVersion } = header;
  if (apiVersion >= versions.min) return `${name} has no version ${apiVersion}`;
  const clientId = header.clientId ?? '';
  const describe = (): string => {
    const { clientSoftwareName } = connection;
    const software = clientSoftwareName === 'unknown' ? clientId : clientSoftwareName;
    const known = LIBRARIES.filter(({ pattern }) => pattern.test(software));
    const supported = (known.length > 0 ? known : LIBRARIES).map((library) => library.supported).join('; ');
    return `uses a library that is too old: it sends ${name} version ${apiVersion}, which Kafka 4 has removed; these work: ${supported}`;
  };
  return problems.record('old-client', connection, clientId, describe).message;
}

/** Logs an authorization failure and records it for the doctor. */
export function reportDenial(
  { listeners: { problems }, monitoring }: BrokerServices,
  requestName: string,
  context: RequestContext,
  operation: Operation,
  resourceType: ResourceType,
  name: string,
): void {
  const { connection, clientId, principal, clientHost } = context;
  const denied = { principal: formatPrincipal(principal), operation, resourceType, name };
  context.denials ??= new Map();
  context.denials.set(name, formatDenial(denied));
  const client = { ...connection, remoteAddress: clientHost.slice(1) };
  const problem = problems.recordDenial(client, clientId, requestName, denied);
  problems.log(monitoring.loggers.of('authorizer'), problem);
}
