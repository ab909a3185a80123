import type { RequestHeader } from '../../../common/protocol/header.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { BrokerServices } from './services.ts';

const abandoned = (library: string, successor: string): string =>
  `No release of ${library} works with Kafka 4; move to another library, such as ${successor}`;

/**
 * `pattern` matches the name that a library gives itself, or its default client id. The first match applies. Old clients rarely tell
 * their release, and a new one can be pinned to an old protocol, so no advice names a release.
 */
const LIBRARIES: readonly { readonly pattern: RegExp; readonly apiName?: string; readonly advice: string }[] = [
  { pattern: /^kafka-python/, advice: 'Remove api_version if it is set; otherwise upgrade kafka-python' },
  { pattern: /^aiokafka/, advice: 'Remove api_version if it is set; otherwise upgrade aiokafka' },
  {
    pattern: /^sarama/,
    apiName: 'OffsetCommit',
    advice: 'Set Config.Consumer.Offsets.Retention, or upgrade sarama, which is now github.com/IBM/sarama',
  },
  {
    pattern: /^sarama/,
    advice:
      'Raise Config.Version if it is below V2_1_0_0; otherwise upgrade sarama, which is now github.com/IBM/sarama',
  },
  { pattern: /segmentio\/kafka-go/, advice: 'Upgrade kafka-go' },
  { pattern: /^kafka-node/, advice: abandoned('kafka-node', 'kafkajs') },
  { pattern: /^no-kafka/, advice: abandoned('no-kafka', 'kafkajs') },
  { pattern: /^pykafka/, advice: abandoned('pykafka', 'confluent-kafka') },
  { pattern: /^ruby-kafka/, advice: 'Upgrade ruby-kafka, or move to the rdkafka gem' },
  { pattern: /^kafkajs/, advice: 'Upgrade kafkajs' },
  {
    pattern: /rdkafka|^confluent-kafka/,
    advice: 'Remove api.version.request=false if it is set; otherwise upgrade librdkafka',
  },
  {
    // Users of other libraries choose such ids too.
    pattern: /^(?:consumer|producer|adminclient)-\d+$/,
    advice: 'In Java, upgrade kafka-clients; in another library, first remove any setting that pins a Kafka version',
  },
];

const GENERAL_ADVICE =
  'Remove any setting that pins an old Kafka version (api_version in kafka-python, Config.Version in sarama); otherwise upgrade or replace the library';

function adviceFor(apiName: string, softwareName: string, clientId: string): string {
  const name = softwareName === 'unknown' ? clientId : softwareName;
  return LIBRARIES.find((it) => it.pattern.test(name) && (it.apiName ?? apiName) === apiName)?.advice ?? GENERAL_ADVICE;
}

/** Reports a request in a version that Kafka 4 has removed (KIP-896), to the log and the doctor. */
export function reportRemovedVersion(
  { diagnostics, monitoring }: BrokerServices,
  apiName: string,
  header: RequestHeader,
  connection: ConnectionInfo,
  isRejected: boolean,
): void {
  // These keep offsets in ZooKeeper, so they do not work here either. Their error response is reported.
  if (!isRejected && header.apiVersion === 0 && (apiName === 'OffsetCommit' || apiName === 'OffsetFetch')) return;
  const clientId = header.clientId ?? '';
  diagnostics.onRemovedFeature(monitoring.loggers.of('requests'), connection, clientId, {
    id: 'request-version',
    isRejected,
    describe: () => ({
      action: `sends ${apiName} version ${header.apiVersion}`,
      onKafka4: 'closes the connection',
      advice: adviceFor(apiName, connection.clientSoftwareName, clientId),
    }),
  });
}
