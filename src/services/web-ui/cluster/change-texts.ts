import { groupBy } from '../../../common/base/get-or-insert.ts';
import { internalLast } from '../../../common/base/internal-topics.ts';
import { isSensitive } from '../../../common/configs/config-definition.ts';
import { BROKER_TABLE } from '../../../common/configs/config-tables.ts';
import { TOPIC_TABLE } from '../../../common/configs/topic-configs.ts';
import { type MetadataImage, RESOURCE_BROKER, RESOURCE_TOPIC } from '../../../server/metadata/metadata-image.ts';
import type { MetadataRecord, MetadataRecordBody } from '../../../server/metadata/metadata-record.ts';
import { changedPartition, type PartitionRegistration } from '../../../server/metadata/partition-registration.ts';
import type { ClusterEvent } from '../api.ts';

/**
 * The description of a change: `broker 2 leads`, `orders-0`, ` (before: broker 1)`. The subject is separate, so that
 * one message can cover the same change of many partitions.
 */
export interface MetadataChange {
  readonly kind: ClusterEvent['kind'];
  readonly prefix: string;
  readonly subject: string;
  readonly suffix: string;
}

type Kind = MetadataChange['kind'];

const MAX_SUBJECTS = 3;

function change(kind: Kind, prefix: string, subject = '', suffix = ''): MetadataChange {
  return { kind, prefix, subject, suffix };
}

/** Joins changes that differ only in their subject, e.g. all partitions that got the same new leader. */
export function changeTexts(changes: readonly MetadataChange[]): { readonly kind: Kind; readonly text: string }[] {
  const groups = groupBy(changes, ({ kind, prefix, suffix }) => `${kind}\n${prefix}\n${suffix}`);
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const subjects = internalLast([...new Set(group.map(({ subject }) => subject))], String);
    const more = subjects.length - MAX_SUBJECTS;
    const subjectList = subjects.slice(0, more === 1 ? MAX_SUBJECTS + 1 : MAX_SUBJECTS).join(', ');
    const isPlural = subjects.length > 1;
    const prefix = isPlural ? first.prefix.replace(/^topic /, 'topics ') : first.prefix;
    const suffix = isPlural ? first.suffix.replace(' was ', ' were ') : first.suffix;
    return [{ kind: first.kind, text: `${prefix}${subjectList}${more > 1 ? ` and ${more} more` : ''}${suffix}` }];
  });
}

/** The changes that a metadata record makes to the state before it. Most records make one, some none. */
export function changesOf(record: MetadataRecord, image: MetadataImage): MetadataChange[] {
  switch (record.type) {
    case 'TopicRecord':
      return [change('topic', 'topic ', record.body.name, ' was created')];
    case 'RemoveTopicRecord':
      return [change('topic', 'topic ', image.topicById(record.body.topicId)?.name ?? '', ' was deleted')];
    case 'PartitionRecord':
      return newPartition(record.body, image);
    case 'PartitionChangeRecord':
      return partitionChanges(record.body, image);
    case 'ConfigRecord':
      return [configChange(record.body, image)];
    case 'FeatureLevelRecord':
      return [change('other', `feature ${record.body.name} has level ${record.body.featureLevel}`)];
    case 'ClientQuotaRecord':
      return [change('config', 'a client quota was changed')];
    case 'UserScramCredentialRecord':
    case 'RemoveUserScramCredentialRecord':
      return [change('other', `the password of user ${record.body.name} was changed`)];
    case 'AccessControlEntryRecord':
      return [change('other', 'an ACL was added')];
    case 'RemoveAccessControlEntryRecord':
      return [change('other', 'an ACL was removed')];
    default:
      return nodeChanges(record, image);
  }
}

function nodeChanges(record: MetadataRecord, image: MetadataImage): MetadataChange[] {
  switch (record.type) {
    case 'RegisterBrokerRecord': {
      const isKnown = image.brokers.has(record.body.brokerId);
      return [
        change('broker', `broker ${record.body.brokerId} ${isKnown ? 'has restarted' : 'has joined the cluster'}`),
      ];
    }
    case 'UnregisterBrokerRecord':
      return [change('broker', `broker ${record.body.brokerId} was removed from the cluster`)];
    case 'FenceBrokerRecord':
      return fencing(record.body.id, true, image);
    case 'UnfenceBrokerRecord':
      return fencing(record.body.id, false, image);
    case 'BrokerRegistrationChangeRecord': {
      const { brokerId, fenced, inControlledShutdown } = record.body;
      return [
        ...(inControlledShutdown > 0 ? [change('broker', `broker ${brokerId} is in controlled shutdown`)] : []),
        ...(fenced === 0 ? [] : fencing(brokerId, fenced > 0, image)),
      ];
    }
    case 'RegisterControllerRecord':
      return image.controllers.has(record.body.controllerId)
        ? []
        : [change('controller', `controller ${record.body.controllerId} has joined the cluster`)];
    case 'UnregisterControllerRecord':
      return [change('controller', `controller ${record.body.controllerId} was removed from the cluster`)];
    default:
      return [];
  }
}

function fencing(brokerId: number, isFenced: boolean, image: MetadataImage): MetadataChange[] {
  if (image.brokers.get(brokerId)?.fenced === isFenced) return [];
  return [change('broker', `broker ${brokerId} ${isFenced ? 'is fenced' : 'is unfenced'}`)];
}

function newPartition(record: MetadataRecordBody<'PartitionRecord'>, image: MetadataImage): MetadataChange[] {
  const name = image.topicById(record.topicId)?.name;
  if (name === undefined) return [];
  return [change('election', `broker ${record.leader} leads the new `, `${name}-${record.partitionId}`)];
}

function partitionChanges(record: MetadataRecordBody<'PartitionChangeRecord'>, image: MetadataImage): MetadataChange[] {
  const topic = image.topicById(record.topicId);
  const old = topic?.partitions[record.partitionId];
  if (topic === undefined || old === undefined) return [];
  const subject = `${topic.name}-${record.partitionId}`;
  const updated = changedPartition(old, record);
  return [...leaderChanges(subject, old, updated), ...replicaChanges(subject, old, updated)];
}

function leaderChanges(subject: string, old: PartitionRegistration, updated: PartitionRegistration): MetadataChange[] {
  if (old.leader === updated.leader) return [];
  const previousLeader = ` (before: ${old.leader < 0 ? 'no leader' : `broker ${old.leader}`})`;
  if (updated.leader < 0) return [change('election', 'no broker leads ', subject, previousLeader)];
  const isUnclean = !old.isr.includes(updated.leader) && !old.elr.includes(updated.leader);
  return [
    change(
      'election',
      `broker ${updated.leader} leads `,
      subject,
      isUnclean ? `${previousLeader}; unclean election` : previousLeader,
    ),
  ];
}

function replicaChanges(subject: string, old: PartitionRegistration, updated: PartitionRegistration): MetadataChange[] {
  const leftIsr = old.isr.filter((id) => !updated.isr.includes(id) && updated.replicas.includes(id));
  const joinedIsr = updated.isr.filter((id) => !old.isr.includes(id));
  const added = updated.addingReplicas.filter((id) => !old.replicas.includes(id));
  const removed = old.replicas.filter((id) => !updated.replicas.includes(id));
  return [
    ...leftIsr.map((id) => change('isr', `broker ${id} left the ISR of `, subject)),
    ...joinedIsr.map((id) => change('isr', `broker ${id} joined the ISR of `, subject)),
    ...added.map((id) => change('isr', `broker ${id} gets a replica of `, subject)),
    ...removed.map((id) => change('isr', `broker ${id} no longer has a replica of `, subject)),
  ];
}

function configChange(record: MetadataRecordBody<'ConfigRecord'>, image: MetadataImage): MetadataChange {
  const { resourceType, resourceName, name, value } = record;
  const isBroker = resourceType === RESOURCE_BROKER;
  const owner =
    resourceType === RESOURCE_TOPIC
      ? `topic ${resourceName}`
      : !isBroker
        ? resourceName
        : resourceName === ''
          ? 'all brokers'
          : `broker ${resourceName}`;
  const isSecret = isBroker && isSensitive(BROKER_TABLE.get(name) ?? TOPIC_TABLE.get(name));
  const old = image.configs(resourceType, resourceName).get(name);
  if (isSecret) return change('config', `${name} of ${owner} was changed`);
  const updated = value === null ? 'was reset to the default' : `is now ${value}`;
  return change('config', `${name} of ${owner} ${updated} (before: ${old ?? 'the default'})`);
}
