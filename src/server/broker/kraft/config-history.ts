import { RESOURCE_TOPIC } from '../../metadata/metadata-image.ts';
import { decodeMetadataRecord } from '../../metadata/metadata-record.ts';
import type { RaftNode } from '../../raft/raft-node.ts';

/**
 * Returns a function that tells whether a topic's own `cleanup.policy` has included `compact`, as far back as the metadata log reaches.
 * Each call reads the records that are new.
 */
export function compactionHistory(raft: RaftNode): (topic: string) => boolean {
  const topics = new Set<string>();
  let nextOffset = 0;
  const visit = (value: Buffer): void => {
    const { type, body } = decodeMetadataRecord(value);
    // An earlier topic with this name was deleted.
    if (type === 'TopicRecord') topics.delete(body.name);
    if (type !== 'ConfigRecord' || body.resourceType !== RESOURCE_TOPIC || body.name !== 'cleanup.policy') return;
    if (body.value?.includes('compact')) topics.add(body.resourceName);
  };
  return (topic) => {
    nextOffset = raft.readCommittedValues(nextOffset, visit);
    return topics.has(topic);
  };
}
