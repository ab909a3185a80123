/** Goal: connections fold into the applications that a person would name, and unrelated programs never form a chain. */
import { connect, createServer } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { findSocketOwners, ownersByLsof } from '../../../../../../src/common/base/system/processes/socket-owners.ts';
import type { ClientSummary } from '../../../../../../src/services/web-ui/api.ts';
import type { ObservedConnection } from '../../../../../../src/services/web-ui/clients/api.ts';
import { findApplications, type MemberInfo } from '../../../../../../src/services/web-ui/clients/applications.ts';
import { listClients } from '../../../../../../src/services/web-ui/clients/client-list.ts';
import { programOf } from '../../../../../../src/services/web-ui/clients/names.ts';
import { isMissing } from '../../../../../support/processes.ts';

interface Facts {
  readonly pid?: number;
  readonly host?: string;
  readonly software?: string;
  readonly reads?: string;
  readonly writes?: string;
  readonly group?: string;
  readonly transaction?: string;
  readonly isClosed?: boolean;
}

const NONE: readonly string[] = [];

function seen(clientId: string, facts: Facts): ObservedConnection {
  const { pid, host = '10.0.0.1', software = 'librdkafka', reads, writes, group, isClosed = false } = facts;
  const use = { recordsPerSecond: 0, idleMs: 0 };
  return {
    summary: {
      clientId,
      software,
      user: null,
      connectedMs: 0,
      connectionId: `${host} ${pid}`,
      groups: NONE,
      reads: NONE,
    } as ClientSummary,
    host,
    isClosed,
    process: pid === undefined ? null : { key: String(pid), program: `app${pid}.py`, pid },
    groups: group === undefined ? [] : [group],
    committedGroup: null,
    transactionalId: facts.transaction ?? null,
    writes: writes === undefined ? [] : [{ ...use, topic: writes }],
    reads:
      reads === undefined
        ? []
        : [{ ...use, topic: reads, partitions: [{ partition: 0, lag: 0, stalledMs: 0, idleMs: 0 }] }],
  };
}

/** Each application as `READS > NAME > WRITES`. */
function boxes(connections: readonly ObservedConnection[], members: readonly MemberInfo[] = []): string[] {
  const texts = findApplications(connections, members, new Map()).map(({ name, clients }) => {
    const topics = (kind: 'reads' | 'writes') => [
      ...new Set(clients.flatMap((it) => it[kind].map(({ topic }) => topic))),
    ];
    return `${topics('reads')} > ${name} > ${topics('writes')}`.trim();
  });
  return texts.sort();
}

test.each<[string, ObservedConnection[], string[][]]>([
  ['a reader with a name', [seen('billing', { pid: 1, reads: 'a' })], [['g']]],
  ['a writer with the same name', [seen('billing', { pid: 1, writes: 'b' })], [['g']]],
  ['a reader without a name', [seen('rdkafka', { pid: 1, reads: 'a' })], [['g']]],
  ['no writer without a name', [seen('rdkafka', { pid: 1, writes: 'b' })], [[]]],
  ['no writer of its input', [seen('billing', { pid: 1, writes: 'a' })], [[]]],
  ['no reader of another topic', [seen('billing', { pid: 1, reads: 'c' })], [[]]],
  ['nobody on another host', [seen('billing', { host: '10.0.0.2', reads: 'a' })], [[]]],
])('a group whose member has lost its coordinator takes %s', (_, connections, groups) => {
  const clientId = connections[0]?.summary.clientId ?? '';
  const member = { groupId: 'g', clientId, host: '10.0.0.1', partitions: new Set(['a 0']) };
  const found = findApplications(connections, [member], new Map([['g', ['a']]]));
  expect(found.map((application) => application.groups)).toEqual(groups);
});

const software = 'apache-kafka-java';
const THREAD = 'count-0b9a7c1e-1111-4222-8333-444455556666-StreamThread-1';

test.each<[string, ObservedConnection[], string[]]>([
  [
    'default ids in one process',
    [
      seen('consumer-g-1', { pid: 1, software, reads: 'a' }),
      seen('consumer-g-1', { pid: 1, software, group: 'g' }),
      seen('producer-1', { pid: 1, software, writes: 'b' }),
    ],
    ['a > g > b'],
  ],
  [
    'default ids in two processes',
    [seen('rdkafka', { pid: 1, reads: 'a' }), seen('rdkafka', { pid: 2, writes: 'b' })],
    ['> app2.py > b', 'a > app1.py >'],
  ],
  [
    'default ids of unknown processes',
    [seen('sarama', { reads: 'a' }), seen('sarama', { writes: 'b' })],
    ['> sarama > b', 'a > sarama >'],
  ],
  [
    'one name in two processes with different work',
    [seen('my-app', { pid: 1, writes: 'a' }), seen('my-app', { pid: 2, reads: 'a' })],
    ['> my-app > a', 'a > my-app >'],
  ],
  [
    'a reader and a writer with two names in one process',
    [seen('in', { pid: 1, reads: 'a', group: 'g' }), seen('out', { pid: 1, writes: 'b' })],
    ['a > g > b'],
  ],
  [
    'a pipeline in one process',
    [seen('orders-producer', { pid: 1, writes: 'a' }), seen('orders-consumer', { pid: 1, reads: 'a' })],
    ['> orders-producer > a', 'a > orders-consumer >'],
  ],
  [
    'names with roles on another machine',
    [seen('billing-consumer', { reads: 'a' }), seen('billing-producer', { writes: 'b' })],
    ['a > billing > b'],
  ],
  [
    'Kafka Streams',
    [seen(`${THREAD}-consumer`, { software, reads: 'a' }), seen(`${THREAD}-producer`, { software, writes: 'b' })],
    ['a > count > b'],
  ],
  ...[THREAD, 'count-StreamThread-1'].map((thread): [string, ObservedConnection[], string[]] => [
    `the reader of changelogs beside ${thread}`,
    [
      seen(`${thread}-producer`, { software, writes: 'log' }),
      seen(`${thread.replace('StreamThread', 'StateUpdater')}-restore-consumer`, { software, reads: 'log' }),
    ],
    ['log > count > log'],
  ]),
  [
    'the tasks of a connector',
    [0, 1].map((task) => seen(`connector-producer-pg-${task}`, { software, writes: 'a' })),
    ['> pg > a'],
  ],
  [
    'a transaction that commits the offsets of a group',
    [
      seen('kgo', { reads: 'a', group: 'g' }),
      seen('kgo', { group: 'g', transaction: 't' }),
      seen('kgo', { writes: 'b', transaction: 't' }),
    ],
    ['a > g > b'],
  ],
  [
    'members on two hosts',
    ['h1', 'h2'].map((host) => seen(`worker-${host}`, { host, reads: 'a', group: 'g' })),
    ['a > g >'],
  ],
  [
    'an earlier run',
    [seen('billing', { writes: 'b', isClosed: true }), seen('billing', { pid: 1, reads: 'a', writes: 'b' })],
    ['a > billing > b'],
  ],
])('connections are grouped by application: %s', (_, connections, expected) => {
  expect(boxes(connections)).toEqual(expected);
});

test('the instances of an application are told apart by their process, else by their host', () => {
  const connections = [{ pid: 1 }, { pid: 2 }, { host: '10.0.0.9' }].map((place) =>
    seen('rdkafka', { ...place, group: 'g' }),
  );
  const applications = findApplications(connections, [], new Map());
  const list = listClients({
    isLoading: false,
    applications,
    connections,
    lagSnapshot: undefined,
    error: undefined,
    unresponsiveBrokers: [],
  });
  expect(list.applications.map((it) => it.connections.map(({ instance }) => instance))).toEqual([
    ['app1.py, process 1', 'app2.py, process 2', 'at 10.0.0.9'],
  ]);
});

test('a fetching connection without a name or a process finds its group by its partitions', () => {
  const member = (groupId: string, topic: string) => ({
    groupId,
    clientId: 'rdkafka',
    host: '10.0.0.1',
    partitions: new Set([`${topic} 0`]),
  });
  const connections = [{ group: 'g' }, { group: 'h' }, { reads: 'a' }, { reads: 'b' }].map((facts) =>
    seen('rdkafka', facts),
  );
  expect(boxes(connections, [member('g', 'a'), member('h', 'b')])).toEqual(['a > g >', 'b > h >']);
});

test.each([
  ['/usr/bin/python3 -u jobs/billing.py --password x', 'billing.py'],
  ['python -m shop.worker', 'shop.worker'],
  ['node -e connect("secret")', 'node'],
  ['java -Dpassword=x -cp a.jar:b.jar com.shop.Billing secret', 'Billing'],
  ['java -jar /srv/shop.jar', 'shop.jar'],
  ['kcat -X sasl.password=x', 'kcat'],
  ['/usr/bin/docker-proxy -proto tcp', undefined],
])('the program of `%s` is %s', (line, program) => {
  expect(programOf(line.split(' '))).toBe(program);
});

describe.runIf(['linux', 'darwin'].includes(process.platform))('the owner of a socket', () => {
  const finders = isMissing('lsof') ? [findSocketOwners] : [findSocketOwners, ownersByLsof];
  test.each(finders)('is found, and none for other ports (%#)', async (find) => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port: peerPort } = server.address() as { port: number };
    const client = connect(peerPort, '127.0.0.1');
    onTestFinished(() => {
      client.destroy();
      server.close();
    });
    await new Promise((resolve) => client.once('connect', resolve));
    const socket = { port: client.localPort ?? 0, peerPort };
    const owners = await find([socket, { port: 1, peerPort }]);
    expect([...owners].map(([found, { pid }]) => [found, pid])).toEqual([[socket, process.pid]]);
  });
});
