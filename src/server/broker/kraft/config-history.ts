import { RESOURCE_TOPIC } from '../../metadata/metadata-image.ts';
import { decodeMetadataRecord } from '../../metadata/metadata-record.ts';
import type { RaftNode } from '../../raft/raft-node.ts';

/** The topics whose own `cleanup.policy` has included `compact`, as far back as the metadata log reaches. Reads that log. */
export function findCompactedTopics(raft: RaftNode): Set<string> {
  const topics = new Set<string>();
  for (const value of raft.committedValues()) {
    const { type, body } = decodeMetadataRecord(value);
    // An earlier topic with this name was deleted.
    if (type === 'TopicRecord') topics.delete(body.name);
    if (type !== 'ConfigRecord' || body.resourceType !== RESOURCE_TOPIC || body.name !== 'cleanup.policy') continue;
    if (body.value?.includes('compact')) topics.add(body.resourceName);
  }
  return topics;
}
