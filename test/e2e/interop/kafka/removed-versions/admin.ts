/** Requests for topics, configs, ACLs and committed offsets. */
import { messageOf } from '../../../../support/message-sets.ts';
import type { ApiCase } from '../permissions/api-case.ts';
import { ADMIN, allow, creationOf, filterOf, type Script } from '../permissions/harness.ts';
import { commitBody, partitionsOf, produceBody, TOPICS, TOPICS_AND_MISSING } from '../permissions/resources.ts';

const timeoutMs = 60_000;

/** These replace the cases of `permissions` that need transactions or the resources of Kafka 4. */
export const CASES_OF_KAFKA_3: readonly ApiCase[] = [
  {
    apiKey: 0,
    bodies: () => [
      produceBody([...TOPICS_AND_MISSING, '__consumer_offsets'], messageOf(1)),
      produceBody(TOPICS, messageOf(0).fill(0, 12, 16)),
    ],
    unordered: ['responses'],
  },
  {
    apiKey: 1,
    bodies: () =>
      [-1, -2, 7].map((replicaId) => ({
        replicaId,
        topics: partitionsOf(TOPICS_AND_MISSING, { partitionMaxBytes: 100 }),
      })),
  },
  {
    apiKey: 32,
    bodies: () => [
      {
        resources: [
          ...TOPICS_AND_MISSING.map((resourceName) => ({
            resourceType: 2,
            resourceName,
            configurationKeys: ['retention.ms', 'segment.ms'],
          })),
          {
            resourceType: 4,
            resourceName: '1',
            configurationKeys: ['node.id', 'num.partitions', 'delegation.token.secret.key'],
          },
        ],
      },
    ],
    unordered: ['configs'],
  },
];

export const ADMIN_SCRIPTS: Readonly<Record<string, Script>> = {
  async 'topics are created with configs and assignments, and deleted'(side, note) {
    for (const version of [0, 1]) {
      const topics = [
        {
          name: 'configured',
          numPartitions: 2,
          replicationFactor: 1,
          configs: [{ name: 'segment.ms', value: '99000' }],
        },
        {
          name: 'assigned',
          numPartitions: -1,
          replicationFactor: -1,
          assignments: [{ partitionIndex: 0, brokerIds: [1] }],
        },
        { name: 'defaults', numPartitions: -1, replicationFactor: -1 },
        { name: 'no-partitions', numPartitions: 0, replicationFactor: 1 },
        { name: 'bad-config', numPartitions: 1, replicationFactor: 1, configs: [{ name: 'colour', value: 'red' }] },
      ];
      for (const attempt of ['first', 'second'])
        note(`${attempt} v${version}`, await side.ask(ADMIN, [19, version, { topics, timeoutMs }]), {
          unordered: ['topics'],
        });
      await side.settle();
      const resources = topics.map(({ name }) => ({
        resourceType: 2,
        resourceName: name,
        configurationKeys: ['segment.ms'],
      }));
      note('configs', await side.ask(ADMIN, [32, 0, { resources }]));
      const topicNames = topics.map(({ name }) => name);
      note('deletion', await side.ask(ADMIN, [20, 0, { topicNames, timeoutMs }]), { unordered: ['responses'] });
    }
  },
  async 'ACL requests of version 0 neither see nor delete prefixed ACLs'(side, note) {
    const filter = filterOf({ principal: 'User:bob' });
    await side.createAcls([allow('bob', 'READ', 'TOPIC', 'old-')]);
    note(
      'creation',
      await side.ask(ADMIN, [30, 0, { creations: [creationOf(allow('bob', 'WRITE', 'TOPIC', 'old-'))] }]),
    );
    await side.settle();
    note('description', await side.ask(ADMIN, [29, 0, filter]));
    note('deletion', await side.ask(ADMIN, [31, 0, { filters: [filter] }]));
    await side.settle();
    note('what is left', await side.ask(ADMIN, [29, 3, filter]));
  },
  async 'OffsetCommit v1 stores offsets, and v0 does not'(side, note) {
    const fetch = { groupId: 'old', topics: partitionsOf(['READ-topic']) };
    for (const [committedOffset, commitTimestamp] of [-1, Date.now(), `${2n ** 60n}`].entries()) {
      const topics = partitionsOf(['READ-topic', 'missing'], {
        committedOffset,
        commitTimestamp,
        committedMetadata: 'm',
      });
      for (const version of [0, 1]) {
        note(`commit v${version}`, await side.ask(ADMIN, [8, version, { groupId: 'old', topics }]));
        note(`after v${version}`, await side.ask(ADMIN, [9, 1, fetch]));
      }
    }
    note('fetch v0', await side.ask(ADMIN, [9, 0, fetch]));
    note('v0 without a known topic', await side.ask(ADMIN, [8, 0, commitBody('old', ['missing'], 1)]));
    const stranger = { ...commitBody('old', ['READ-topic'], 1), memberId: 'stranger', generationIdOrMemberEpoch: 3 };
    note('unknown member', await side.ask(ADMIN, [8, 1, stranger]));
  },
};
