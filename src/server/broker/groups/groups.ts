import { OFFSETS_TOPIC } from '../../../common/base/internal-topics.ts';
import type { DisconnectedMembersOptions } from '../../group-coordinator/disconnected-members.ts';
import { GroupCoordinator } from '../../group-coordinator/group-coordinator.ts';
import type { EndOffsetsFetcher, GroupMetadataView } from '../../group-coordinator/types.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import { type MetadataImage, RESOURCE_GROUP } from '../../metadata/metadata-image.ts';
import type { MetadataLoader } from '../../metadata/metadata-loader.ts';
import type { Persister } from '../../share/persister.ts';
import type { NodeContext } from '../config/node-context.ts';
import type { Listeners } from '../listeners/listeners.ts';
import type { CoordinatorHost } from '../partitions/coordinator-host.ts';
import { groupCoordinatorConfig } from './coordinator-config.ts';
import { RecentHeartbeats } from './recent-heartbeats.ts';
import { RunningClients } from './running-clients.ts';

export interface GroupsDependencies {
  readonly coordinators: CoordinatorHost;
  readonly persister: Persister;
  readonly endOffsets: EndOffsetsFetcher;
  readonly listeners: Listeners;
  readonly removalListener: Pick<DisconnectedMembersOptions, 'onRemoved' | 'onAlive'>;
}

/** The group coordinator of this broker. It gets its configuration and the changes of the metadata from here. */
export class Groups {
  readonly coordinator: GroupCoordinator;
  readonly heartbeats: RecentHeartbeats;
  readonly #metadata: ImageView;

  constructor(
    { clock, random, loggers, config, loader, leniencies }: NodeContext,
    { coordinators, persister, endOffsets, listeners, removalListener }: GroupsDependencies,
  ) {
    this.#metadata = new ImageView(loader);
    this.heartbeats = new RecentHeartbeats(clock);
    const clients = new RunningClients(() => listeners.connections());
    listeners.onConnectionClosed = (connection) => clients.onClosed(connection);
    this.coordinator = new GroupCoordinator({
      clock,
      random,
      logger: loggers.of('groups'),
      persister,
      endOffsets,
      disconnectedMembers: leniencies.has('disconnected-members')
        ? { ...removalListener, clientSignOf: (...query) => clients.signOf(...query) }
        : undefined,
      config: groupCoordinatorConfig(config, leniencies),
      metadata: this.#metadata,
      partitionCount: () =>
        coordinators.partitionCountOf(OFFSETS_TOPIC) ?? config.number('offsets.topic.num.partitions'),
      append: coordinators.appenderTo(OFFSETS_TOPIC),
    });
    coordinators.add(OFFSETS_TOPIC, this.coordinator.runtime, {
      readBytes: config.number('offsets.load.buffer.size'),
      codecId: config.number('offsets.topic.compression.codec'),
    });
  }

  /** Reports changed topics to the groups. The committed offsets of deleted topics are deleted, too. */
  metadataChanged(changes: MetadataDelta): void {
    this.#metadata.onChanges(changes);
    if (changes.deletedTopics.size === 0) return;
    this.coordinator.onTopicsDeleted([...changes.deletedTopics.values()].map(({ id, name }) => ({ id, name })));
  }
}

/** The cluster's metadata in the form that the coordinator needs. */
class ImageView implements GroupMetadataView {
  topicChangeCount = 0;
  #newTopicsVersion: number | undefined;
  readonly #image: MetadataImage;
  readonly #loader: MetadataLoader;

  constructor(loader: MetadataLoader) {
    this.#loader = loader;
    this.#image = loader.image;
  }

  // Topics that existed before the first call count as created at the current version.
  get lastVersionWithNewTopics(): number {
    this.#newTopicsVersion ??= this.version;
    return this.#newTopicsVersion;
  }

  get version(): number {
    return this.#loader.lastAppliedOffset;
  }

  onChanges({ createdTopics, deletedTopics, partitions }: MetadataDelta): void {
    if (createdTopics.size > 0) this.#newTopicsVersion = this.version;
    if (createdTopics.size + deletedTopics.size + partitions.size > 0) this.topicChangeCount++;
  }

  topicId(name: string) {
    return this.#image.topic(name)?.id;
  }

  topicName(id: string) {
    return this.#image.topicById(id)?.name;
  }

  partitionCount(name: string): number {
    return this.#image.topic(name)?.partitions.length ?? 0;
  }

  *topicNames(): Iterable<string> {
    for (const { name } of this.#image.topics()) yield name;
  }

  partitionRacks(name: string, partition: number): string[] {
    const replicas = this.#image.topic(name)?.partitions[partition]?.replicas ?? [];
    return replicas.flatMap((id) => this.#image.brokers.get(id)?.rack ?? []);
  }

  groupConfigs(groupId: string): ReadonlyMap<string, string> {
    return this.#image.configs(RESOURCE_GROUP, groupId);
  }
}
