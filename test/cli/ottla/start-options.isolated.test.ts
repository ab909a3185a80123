/**
 * Goal: no way to start brokers ignores an option of the table in silence. An option that it takes changes what the nodes are
 * started with, and any other one is rejected or gets a warning. No node really starts here.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { command as cluster } from '../../../src/cli/ottla/cluster/command.ts';
import { command as compose } from '../../../src/cli/ottla/compose/command.ts';
import { command as exec } from '../../../src/cli/ottla/exec/command.ts';
import { command as serve } from '../../../src/cli/ottla/serve/command.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { stopWithParent } from '../../../src/common/base/system/processes/signals.ts';
import { startBroker, startCluster } from '../../../src/index.ts';
import { Cluster } from '../../../src/local/cluster/cluster.ts';
import { ClusterError } from '../../../src/local/cluster/layout.ts';
import { NodeProcess } from '../../../src/local/cluster/processes/node-process.ts';
import {
  flagOf,
  optionsAcceptedBy,
  START_OPTIONS,
  type StartCommand,
  type StartEntryPoint,
  type StartOption,
  type StartOptionName,
  type ValueType,
} from '../../../src/node/options/table.ts';
import { startNode } from '../../../src/node/start-node.ts';
import { createTempDir, freePort, removeTempDir } from '../../support/processes.ts';
import { runCaptured } from '../../support/tool-io.ts';

vi.mock('../../../src/node/start-node.ts', () => ({ startNode: vi.fn() }));
vi.mock('../../../src/common/base/system/processes/signals.ts', async (original) => ({
  ...(await original<object>()),
  stopWithParent: vi.fn(),
}));

const rootDir = createTempDir();
afterAll(() => removeTempDir(rootDir));
function file(name: string, text: string): string {
  writeFileSync(join(rootDir, name), text);
  return join(rootDir, name);
}
const PORT = await freePort();
const COMPOSE_FILE = file(
  'compose.yaml',
  `services:\n  kafka:\n    image: apache/kafka\n    ports: ["${await freePort()}:9092"]\n`,
);
const SEED_FILE = file('seed.yaml', 'topics:\n  - name: seeded\n');
const UUID = 'mEYyVNs6Sc2VU2JDGAiiew';

/** A value of each type: for the library, and the text on a command line. */
const SAMPLES: Record<ValueType, readonly [unknown, string?]> = {
  switch: [true],
  text: ['sample', 'sample'],
  texts: [['sample'], 'sample'],
  port: [PORT, String(PORT)],
  ports: [[PORT], String(PORT)],
  count: [2, '2'],
  countFromZero: [1, '1'],
  properties: [{ 'num.partitions': 7 }, 'num.partitions=7'],
  topics: [['orders'], 'orders'],
  seed: [SEED_FILE, SEED_FILE],
  faults: [[{ api: 'Produce' }], '{"api":"Produce"}'],
  users: [{ alice: 'secret' }, 'alice:secret'],
  acls: [true],
  voters: [[], `1@localhost:9093:${UUID}`],
  logger: [{ ...silentLogger, debug: () => {} }],
  callback: [() => 'sample'],
};
const DATA_DIR = join(rootDir, 'sample');
const CONFIG_FILE = file('server.properties', 'num.partitions=7');
const OWN_SAMPLES: Partial<Record<StartOptionName, readonly [unknown, string]>> = {
  dataDir: [DATA_DIR, DATA_DIR],
  configFile: [CONFIG_FILE, CONFIG_FILE],
};

/** The part of a start that a trial gives, in both forms. */
interface Given {
  readonly object: object;
  readonly words: readonly string[];
}
const NOTHING: Given = { object: {}, words: [] };

function sampleOf(name: StartOptionName, option: StartOption): Given {
  const [value, text] = OWN_SAMPLES[name] ?? SAMPLES[option.type];
  return { object: { [name]: value }, words: [flagOf(option), ...(text === undefined ? [] : [text])] };
}

const COMMANDS = { serve, cluster, exec, compose };
const STARTERS: readonly StartEntryPoint[] = ['serve', 'cluster', 'exec', 'compose', 'startBroker', 'startCluster'];
const isCommand = (starter: StartEntryPoint): starter is StartCommand => starter in COMMANDS;
let runCount = 0;

/** Returns what a start prints. */
async function run(starter: StartEntryPoint, { object, words }: Given, stored: string): Promise<string> {
  if (!isCommand(starter)) {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const failure = await (starter === 'startBroker' ? startBroker : startCluster)(object).catch(String);
    return [...warn.mock.calls.splice(0).map(([text]) => text), failure].join('\n');
  }
  const line = {
    serve: words,
    cluster: ['start', '--data-dir', stored, '--port', '0', ...words],
    exec: [...words, ...(words.includes('--until-stdin-ends') ? [] : ['--', 'true'])],
    compose: ['-f', COMPOSE_FILE, '--data-dir', stored, 'up', '-d', ...words],
  }[starter];
  return (await runCaptured(COMMANDS[starter], line, { env: { HOME: rootDir, LOCALAPPDATA: rootDir } })).stderr;
}

/** Runs a start up to its first node. Returns all that the node would get, without the parts that are random. */
async function firstNodeOf(
  starter: StartEntryPoint,
  given: Given,
  stored = join(rootDir, `run-${runCount++}`),
): Promise<string> {
  const seen: unknown[] = [];
  vi.mocked(stopWithParent).mockImplementation(() => void seen.push('stops with its parent'));
  vi.mocked(startNode).mockImplementation(async (options) => {
    seen.push(options);
    throw new KafkaError('INVALID_CONFIG', 'the trial ends');
  });
  const launch = vi.spyOn(Cluster.prototype, 'start');
  const spawn = vi.spyOn(NodeProcess.prototype, 'start').mockImplementation((_, args) => {
    const { layout, nodes } = launch.mock.contexts.at(-1) as Cluster;
    const { fileSystem, propertiesPath, permissionPath, faultRulesPath } = layout;
    const paths = [propertiesPath.call(layout, 1), permissionPath, faultRulesPath].filter((it) =>
      fileSystem.exists(it),
    );
    seen.push(
      args,
      nodes.length,
      paths.map((path) => readFileSync(path, 'utf8')),
    );
    throw new ClusterError('the trial ends');
  });
  const printed = await run(starter, given, stored);
  launch.mockRestore();
  spawn.mockRestore();
  expect(printed).toContain('the trial ends');
  const shown = (_: string, value: unknown) =>
    value instanceof Map || value instanceof Set ? [...value] : typeof value === 'function' ? String(value) : value;
  return (JSON.stringify(seen, shown) + printed)
    .replaceAll(/run-\d+|ottla-cluster-[\w-]+|[\da-f]{48}|(?<![\w-])[\w-]{22}(?![\w-])/g, '*')
    .replaceAll(/\b\d{4,5}\b/g, (port) => (port === String(PORT) ? 'PORT' : '*'));
}

/** These options act after the first node has started. `test-api/seeds/interfaces.test.ts` and the tests of each command run them. */
const LATER: Partial<Record<StartEntryPoint, StartOptionName[]>> = {
  serve: ['seed', 'untilStdinEnds'],
  cluster: ['seed'],
  exec: ['topics', 'seed', 'untilStdinEnds'],
  startBroker: ['seed'],
  startCluster: ['topics', 'seed'],
};
/** These options undo a setting that a cluster has stored. They have a test below. */
const UNDOING: Partial<Record<StartEntryPoint, StartOptionName[]>> = {
  cluster: ['noUsers', 'page'],
  startCluster: ['noUsers'],
};

/** Options that mean something only beside another one. */
const BESIDE: Partial<Record<StartOptionName, Given>> = {
  acls: { object: { users: { alice: 'secret' } }, words: ['--user', 'alice:secret'] },
  registryHost: { object: {}, words: ['--schema-registry'] },
  ephemeral: { object: { dataDir: join(rootDir, 'kept') }, words: [] },
  allowControl: { object: { dataDir: join(rootDir, 'allowed') }, words: [] },
};

describe.each(STARTERS)('%s', (starter) => {
  test('gives each of its options an effect', async () => {
    const usual = await firstNodeOf(starter, NOTHING);
    expect(await firstNodeOf(starter, NOTHING)).toBe(usual);
    const withoutEffect: string[] = [];
    for (const [name, option] of optionsAcceptedBy(starter)) {
      const { object, words } = sampleOf(name, option);
      const base = BESIDE[name] ?? NOTHING;
      const before = base === NOTHING ? usual : await firstNodeOf(starter, base);
      const both = { object: { ...base.object, ...object }, words: [...base.words, ...words] };
      if ((await firstNodeOf(starter, both)) === before) withoutEffect.push(name);
    }
    expect(withoutEffect).toEqual([...(LATER[starter] ?? []), ...(UNDOING[starter] ?? [])]);
  });

  test('rejects each other option, or warns of it', async () => {
    vi.mocked(startNode).mockRejectedValue(new KafkaError('INVALID_CONFIG', 'the trial ends'));
    vi.spyOn(Cluster, 'create').mockRejectedValue(new ClusterError('the trial ends'));
    for (const [name, option] of START_OPTIONS.filter(([, { acceptedBy }]) => !acceptedBy.includes(starter))) {
      // All verbs of these two commands have a --data-dir.
      if (isCommand(starter) && (option.flag === '' || (name === 'dataDir' && starter !== 'exec'))) continue;
      expect(await run(starter, sampleOf(name, option), rootDir)).toContain(
        isCommand(starter) ? `unknown option ${flagOf(option)}.` : `${starter} takes no option "${name}"`,
      );
    }
  });
});

test.each(['serve', 'cluster', 'compose'] as const)('%s gives each flag with --no- an effect', async (starter) => {
  for (const [name, option] of START_OPTIONS.filter(([, { negatedHelp = {} }]) => starter in negatedHelp)) {
    const words = option.acceptedBy.includes(starter) ? [...(BESIDE[name]?.words ?? []), flagOf(option)] : [];
    const before = await firstNodeOf(starter, { object: {}, words });
    const off = flagOf(option).replace('--', '--no-');
    expect(await firstNodeOf(starter, { object: {}, words: [...words, off] }), off).not.toBe(before);
  }
});

/** Stores a cluster of one broker that has a user and no page. */
async function storedCluster(): Promise<string> {
  const directory = join(rootDir, `run-${runCount++}`);
  const plan = { brokers: 1, port: 0, page: false, security: { users: [{ name: 'alice', password: 'secret' }] } };
  const command = { program: 'none', args: [] };
  await Cluster.create(directory, plan, {
    fileSystem: nodeFileSystem,
    clock: systemClock,
    random: systemRandom,
    command,
  });
  return directory;
}

test.each([
  ['cluster', { object: {}, words: ['--page'] }, '--no-page'],
  ['cluster', { object: {}, words: ['--no-users'] }, 'SASL_PLAINTEXT'],
  ['startCluster', { object: { noUsers: true }, words: [] }, 'SASL_PLAINTEXT'],
] as const)('%s with %j undoes a stored setting', async (starter, { object, words }, sign) => {
  const dataDir = await storedCluster();
  expect(await firstNodeOf(starter, { object: { dataDir }, words: [] }, dataDir)).toContain(sign);
  expect(await firstNodeOf(starter, { object: { dataDir, ...object }, words }, dataDir)).not.toContain(sign);
});

test('a cluster of release 0.3.0 keeps its --like-kafka, until --no-like-kafka', async () => {
  const stored = await storedCluster();
  const path = join(stored, 'cluster.json');
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), isLikeKafka: true }));
  expect(await firstNodeOf('cluster', NOTHING, stored)).toContain('"--like-kafka"');
  // Only a start that succeeds keeps its options.
  const start = vi.spyOn(Cluster.prototype, 'start').mockResolvedValue([]);
  await runCaptured(cluster, ['start', '--detach', '--data-dir', stored, '--no-like-kafka']);
  start.mockRestore();
  expect(await firstNodeOf('cluster', NOTHING, stored)).not.toContain('"--like-kafka"');
});

test('ottla cluster start NODE rejects each start option, or says that it has no effect', async () => {
  for (const [name, option] of optionsAcceptedBy('cluster')) {
    const off = option.negatedHelp?.cluster === undefined ? [] : [[flagOf(option).replace('--', '--no-')]];
    for (const words of [sampleOf(name, option).words, ...off]) {
      const { stderr } = await runCaptured(cluster, ['start', '1', '--data-dir', rootDir, ...words]);
      expect(stderr).toMatch(
        new RegExp(
          `applies to the whole cluster\\. Leave out|^WARNING: ${words[0]} has no effect on one node.*\\n.*no cluster in`,
        ),
      );
    }
  }
});

test('--no-page says that --schema-registry has no effect', async () => {
  expect(await firstNodeOf('serve', { object: {}, words: ['--no-page', '--schema-registry'] })).toContain(
    '--schema-registry has no effect',
  );
});

test('the library takes a port as a text, and no controllers of their own as 0', async () => {
  expect(await firstNodeOf('startBroker', { object: { port: String(PORT) }, words: [] })).toContain('localhost:PORT');
  expect(await firstNodeOf('startCluster', { object: { controllers: 0 }, words: [] })).toBe(
    await firstNodeOf('startCluster', NOTHING),
  );
});
