import { groupBy } from '../../base/get-or-insert.ts';
import { internalLast } from '../../base/internal-topics.ts';
import { isSensitive } from '../../configs/config-definition.ts';
import { BROKER_TABLE } from '../../configs/config-tables.ts';
import { TOPIC_TABLE } from '../../configs/topic-configs.ts';
import { type MetadataImage, RESOURCE_BROKER, RESOURCE_TOPIC } from '../../metadata/metadata-image.ts';
import type { MetadataRecord, MetadataRecordBody } from '../../metadata/metadata-record.ts';
import { changedPartition, type PartitionRegistration } from '../../metadata/partition-registration.ts';
import type { ClusterEvent } from '../api.ts';

/**
 * The description of a change: `broker 2 leads`, `orders-0`, ` (before: broker 1)`. The subject is separate, so that
 * one message can cover the same change of many partitions.
 */
export interface Change {
  readonly kind: ClusterEvent['kind'];
  readonly before: string;
  readonly subject: string;
  readonly after: string;
}

type Kind = Change['kind'];

const MAX_SUBJECTS = 3;

function change(kind: Kind, before: string, subject = '', after = ''): Change {
  return { kind, before, subject, after };
}

/** Joins changes that differ only in their subject, e.g. all partitions that got the same new leader. */
export function changeTexts(changes: readonly Change[]): { readonly kind: Kind; readonly text: string }[] {
  const groups = groupBy(changes, ({ kind, before, after }) => `${kind}\n${before}\n${after}`);
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const subjects = internalLast([...new Set(group.map(({ subject }) => subject))], String);
    const more = subjects.length - MAX_SUBJECTS;
    const shown = subjects.slice(0, more === 1 ? MAX_SUBJECTS + 1 : MAX_SUBJECTS).join(', ');
    const isPlural = subjects.length > 1;
    const before = isPlural ? first.before.replace(/^topic /, 'topics ') : first.before;
    const after = isPlural ? first.after.replace(' was ', ' were ') : first.after;
    return [{ kind: first.kind, text: `${before}${shown}${more > 1 ? ` and ${more} more` : ''}${after}` }];
  });
}

/** The changes that a metadata record makes to the state before it. Most records make one, some none. */
export function changesOf(record: MetadataRecord, image: MetadataImage): Change[] {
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

function nodeChanges(record: MetadataRecord, image: MetadataImage): Change[] {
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

function fencing(brokerId: number, isFenced: boolean, image: MetadataImage): Change[] {
  if (image.brokers.get(brokerId)?.fenced === isFenced) return [];
  return [change('broker', `broker ${brokerId} ${isFenced ? 'is fenced' : 'is unfenced'}`)];
}

function newPartition(record: MetadataRecordBody<'PartitionRecord'>, image: MetadataImage): Change[] {
  const name = image.topicById(record.topicId)?.name;
  if (name === undefined) return [];
  return [change('election', `broker ${record.leader} leads the new `, `${name}-${record.partitionId}`)];
}

function partitionChanges(record: MetadataRecordBody<'PartitionChangeRecord'>, image: MetadataImage): Change[] {
  const topic = image.topicById(record.topicId);
  const old = topic?.partitions[record.partitionId];
  if (topic === undefined || old === undefined) return [];
  const subject = `${topic.name}-${record.partitionId}`;
  const now = changedPartition(old, record);
  return [...leaderChanges(subject, old, now), ...replicaChanges(subject, old, now)];
}

function leaderChanges(subject: string, old: PartitionRegistration, now: PartitionRegistration): Change[] {
  if (old.leader === now.leader) return [];
  const before = ` (before: ${old.leader < 0 ? 'no leader' : `broker ${old.leader}`})`;
  if (now.leader < 0) return [change('election', 'no broker leads ', subject, before)];
  const isUnclean = !old.isr.includes(now.leader) && !old.elr.includes(now.leader);
  return [
    change('election', `broker ${now.leader} leads `, subject, isUnclean ? `${before}; unclean election` : before),
  ];
}

function replicaChanges(subject: string, old: PartitionRegistration, now: PartitionRegistration): Change[] {
  const lost = old.isr.filter((id) => !now.isr.includes(id) && now.replicas.includes(id));
  const joined = now.isr.filter((id) => !old.isr.includes(id));
  const added = now.addingReplicas.filter((id) => !old.replicas.includes(id));
  const removed = old.replicas.filter((id) => !now.replicas.includes(id));
  return [
    ...lost.map((id) => change('isr', `broker ${id} left the ISR of `, subject)),
    ...joined.map((id) => change('isr', `broker ${id} joined the ISR of `, subject)),
    ...added.map((id) => change('isr', `broker ${id} gets a replica of `, subject)),
    ...removed.map((id) => change('isr', `broker ${id} no longer has a replica of `, subject)),
  ];
}

function configChange(record: MetadataRecordBody<'ConfigRecord'>, image: MetadataImage): Change {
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
  const now = value === null ? 'was reset to the default' : `is now ${value}`;
  return change('config', `${name} of ${owner} ${now} (before: ${old ?? 'the default'})`);
}
