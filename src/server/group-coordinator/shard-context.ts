import type { Clock } from '../../common/base/clock.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { Random } from '../../common/base/random.ts';
import type { ShardServices } from '../coordinator-common/shard.ts';
import type { Persister } from '../share/persister.ts';
import type { DisconnectedMembers } from './disconnected-members.ts';
import type { Group } from './group.ts';
import type { GroupCoordinatorConfig } from './group-config.ts';
import type { GroupEvents } from './group-events.ts';
import type { TopicHashes } from './modern/metadata-hash.ts';
import type { OffsetStore } from './offsets/offset-store.ts';
import type { GroupMetadataView } from './types.ts';

/** The data and services that all operations on the groups of one partition use. */
export interface ShardContext extends Omit<ShardServices, 'runAfterReplies'> {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly events: GroupEvents;
  readonly config: GroupCoordinatorConfig;
  readonly metadata: GroupMetadataView;
  readonly persister: Persister;
  readonly groups: Map<string, Group>;
  readonly disconnectedMembers: DisconnectedMembers | undefined;
  readonly offsets: OffsetStore;
  readonly topicHashes: TopicHashes;
}
