import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { AlterConfigOpType, ConfigResourceType, incrementalAlterConfigs } from '../../../client/admin/configs.ts';
import type { PartitionReassignment } from '../../../client/admin/topics/partitions.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { plural } from '../../../common/base/text/counts.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { printMessage } from '../../framework/render.ts';
import { withExecutionException } from '../admin/admin-session.ts';
import type { CurrentPartition } from './assignments.ts';
import type { DirectoryMove } from './directory-moves.ts';
import type { ReassignContext } from './options.ts';
import type { PlannedPartition } from './plan-file.ts';

const LEADER_RATE = 'leader.replication.throttled.rate';
const FOLLOWER_RATE = 'follower.replication.throttled.rate';
const LOG_DIRS_RATE = 'replica.alter.log.dirs.io.max.bytes.per.second';
const LEADER_REPLICAS = 'leader.replication.throttled.replicas';
const FOLLOWER_REPLICAS = 'follower.replication.throttled.replicas';

/** Sets configs of topics or brokers; null removes one. */
async function alterConfigs(
  admin: KafkaClient,
  type: 'TOPIC' | 'BROKER',
  names: readonly (string | number)[],
  configsOf: (name: string) => Record<string, string | null>,
): Promise<void> {
  const alterations = names.map(String).map((name) => ({
    resource: { type: ConfigResourceType[type], name },
    ops: Object.entries(configsOf(name)).map(([config, value]) => ({
      name: config,
      op: value === null ? AlterConfigOpType.DELETE : AlterConfigOpType.SET,
      value,
    })),
  }));
  for (const error of await withExecutionException(incrementalAlterConfigs(admin, alterations))) {
    if (error !== undefined) await withExecutionException(Promise.reject(error));
  }
}

/** Removes the throttles of a reassignment from all brokers and from its topics. */
export async function clearThrottles(
  { admin, line, io }: ReassignContext,
  plan: readonly PlannedPartition[],
): Promise<void> {
  const { nodes } = await withExecutionException(describeCluster(admin));
  const ids = new Set([...nodes.map(({ id }) => id), ...plan.flatMap(({ replicas }) => replicas)]);
  const brokers = [...ids].sort((a, b) => a - b);
  const topics = [...new Set(plan.map(({ topic }) => topic))].sort();
  const printText = (text: string) => {
    if (line.output === 'text') io.stdout.write(text);
  };
  printText(`Clearing broker-level throttles on ${plural(brokers.length, 'broker')} ${brokers.join(',')}\n`);
  await alterConfigs(admin, 'BROKER', brokers, () => ({
    [LEADER_RATE]: null,
    [FOLLOWER_RATE]: null,
    [LOG_DIRS_RATE]: null,
  }));
  printText(`Clearing topic-level throttles on ${plural(topics.length, 'topic')} ${topics.join(',')}\n`);
  await alterConfigs(admin, 'TOPIC', topics, () => ({ [LEADER_REPLICAS]: null, [FOLLOWER_REPLICAS]: null }));
}

interface Move {
  readonly topic: string;
  readonly partition: number;
  readonly sources: readonly number[];
  readonly destinations: readonly number[];
}

function movesOf(
  plan: readonly PlannedPartition[],
  current: readonly CurrentPartition[],
  running: readonly PartitionReassignment[],
): Move[] {
  const moves = new Map<string, Move>();
  for (const { topic, partition, replicas, addingReplicas } of running) {
    const sources = replicas.filter((id) => !addingReplicas.includes(id));
    moves.set(partitionName(topic, partition), { topic, partition, sources, destinations: addingReplicas });
  }
  for (const { topic, partition, replicas } of plan) {
    const name = partitionName(topic, partition);
    const currentPartition = current.find(
      (candidate) => candidate.topic === topic && candidate.partition === partition,
    );
    const sources = moves.get(name)?.sources ?? currentPartition?.replicas ?? [];
    moves.set(name, { topic, partition, sources, destinations: replicas.filter((id) => !sources.includes(id)) });
  }
  return [...moves.values()];
}

/** Throttles the moves of a plan according to the two throttle options; does nothing without them. */
export async function throttleMoves(
  context: ReassignContext,
  plan: readonly PlannedPartition[],
  current: readonly CurrentPartition[],
  running: readonly PartitionReassignment[],
  directoryMoves: readonly DirectoryMove[],
): Promise<void> {
  const { admin, line, io } = context;
  const rate = line.longOf('throttle') ?? -1;
  const logDirRate = line.longOf('replica-alter-log-dirs-throttle') ?? -1;
  if (rate < 0 && logDirRate < 0) return;
  if (line.output === 'text') {
    printMessage(
      io,
      'Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.\n',
    );
  }
  if (rate >= 0) await throttleBetweenBrokers(context, rate, movesOf(plan, current, running));
  if (logDirRate < 0) return;
  const brokers = [...new Set(directoryMoves.map(({ brokerId }) => brokerId))];
  await alterConfigs(admin, 'BROKER', brokers, () => ({ [LOG_DIRS_RATE]: String(logDirRate) }));
  if (line.output === 'text') printMessage(io, `The replica-alter-dir throttle limit was set to ${logDirRate} B/s\n`);
}

async function throttleBetweenBrokers(
  { admin, line, io }: ReassignContext,
  rate: number,
  moves: readonly Move[],
): Promise<void> {
  const listOf = (topic: string, side: 'sources' | 'destinations') =>
    [
      ...new Set(
        moves.filter((move) => move.topic === topic).flatMap((m) => m[side].map((id) => `${m.partition}:${id}`)),
      ),
    ]
      .sort()
      .join(',');
  const topics = [...new Set(moves.map(({ topic }) => topic))];
  await alterConfigs(admin, 'TOPIC', topics, (topic) => ({
    [LEADER_REPLICAS]: listOf(topic, 'sources'),
    [FOLLOWER_REPLICAS]: listOf(topic, 'destinations'),
  }));
  const brokers = [...new Set(moves.flatMap(({ sources, destinations }) => [...sources, ...destinations]))];
  await alterConfigs(admin, 'BROKER', brokers, () => ({ [LEADER_RATE]: String(rate), [FOLLOWER_RATE]: String(rate) }));
  if (line.output === 'text') printMessage(io, `The inter-broker throttle limit was set to ${rate} B/s\n`);
}
