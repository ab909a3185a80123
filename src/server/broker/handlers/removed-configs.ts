/** Reports clients that set a topic config which Kafka 4 has removed, to the log and the doctor. */
import { isRemovedTopicConfig, TIMESTAMP_DIFFERENCE } from '../../../common/configs/removed-topic-configs.ts';
import { type AlteredResource, type AlterResult, OP_DELETE } from '../../metadata/controller/config-changes.ts';
import { RESOURCE_TOPIC } from '../../metadata/metadata-image.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

/** @param configs the changes of one topic, which the controller has accepted */
export function reportRemovedConfigs(
  { diagnostics, monitoring }: BrokerServices,
  context: RequestContext,
  configs: AlteredResource['configs'],
): void {
  const names = configs.flatMap(({ name, configOperation }) =>
    isRemovedTopicConfig(name) && configOperation !== OP_DELETE ? name : [],
  );
  if (names.length === 0) return;
  // The connection of a forwarded request is that of a broker.
  const client = context.isForwarded
    ? { remoteAddress: context.clientHost.slice(1), clientSoftwareName: 'unknown', clientSoftwareVersion: 'unknown' }
    : context.connection;
  const [noun, pronoun] = names.length === 1 ? ['config', 'it'] : ['configs', 'them'];
  const successors = '; message.timestamp.before.max.ms and message.timestamp.after.max.ms limit timestamps';
  diagnostics.onRemovedFeature(monitoring.loggers.of('requests'), client, context.clientId, {
    id: 'topic-config',
    describe: () => ({
      action: `sets the topic ${noun} ${names.join(', ')}`,
      onKafka4: 'answers INVALID_CONFIG',
      advice: `Remove ${pronoun}${names.includes(TIMESTAMP_DIFFERENCE) ? successors : ''}`,
    }),
  });
}

/** The same for AlterConfigs and IncrementalAlterConfigs, on the node that the client has asked. */
export function reportAlteredRemovedConfigs(
  services: BrokerServices,
  context: RequestContext,
  resources: readonly AlteredResource[],
  results: readonly AlterResult[],
): void {
  if (context.isForwarded) return;
  for (const [i, { resourceType, configs }] of resources.entries())
    if (resourceType === RESOURCE_TOPIC && !results[i]?.errorCode) reportRemovedConfigs(services, context, configs);
}
