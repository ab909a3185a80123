/**
 * Goal: every command that connects reaches the Kafka that the user has named, and no other. The commands come from the product's
 * table and their lines from their help. Each runs with every way to name a cluster, and with every pair of ways that disagree.
 * Outside the full run, Kafka's tools share the pairs among them.
 */

import { describe, expect, test } from 'vitest';
import { COMMANDS } from '../../../../../src/cli/commands.ts';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import { splitWords } from '../../../../../src/local/compose/document/command-words.ts';
import { IS_FULL_RUN } from '../../../../support/full-run.ts';
import { ottla } from '../../../../support/ottla.ts';
import { seedOf } from '../../../../support/seeds.ts';
import { sharedSetup } from '../../../../support/shared-setup.ts';
import { isolatedInstancesEnv } from '../../../../support/system.ts';
import { SIDES, type Side, twoBrokers, type Variables } from '../../../../support/two-brokers.ts';

const SEED = seedOf(1, 'OTTLA_TARGET_SEED');
const { addressOf, envWithBrokers, file, run } = twoBrokers();
const otherThan = (side: Side): Side => (side === 'left' ? 'right' : 'left');

/** One way's part of a call. */
interface Naming {
  readonly before?: string[];
  readonly after?: string[];
  readonly env?: Variables;
}

type Spelling = (side: Side) => Naming;

const files = new Map<string, string>();
const fileOf = (side: Side, kind: 'java' | 'kcat'): string => files.get(`${side} ${kind}`) ?? '';
/** The machines by the newer of their two brokers, and the directories of settings by their chosen profile. */
const machines = new Map<Side, Variables>();
const settings = new Map<Side | undefined, string | undefined>();

const anywhere = (words: (side: Side) => string[]): Spelling[] => [
  (side) => ({ after: words(side) }),
  (side) => ({ before: words(side) }),
];
const variable = (name: string, value: (side: Side) => string): Spelling[] => [
  (side) => ({ env: { [name]: value(side) } }),
];

/** The ways in the order of the manual: the first one decides. */
const WAYS: Record<string, Spelling[]> = {
  '--bootstrap-server': [
    ...anywhere((side) => ['--bootstrap-server', addressOf(side)]),
    ...anywhere((side) => ['-b', addressOf(side)]),
  ],
  '-X': [
    ...anywhere((side) => ['-X', `brokers=${addressOf(side)}`]),
    (side) => ({ after: [`-Xmetadata.broker.list=${addressOf(side)}`] }),
    (side) => ({ after: ['--command-property', `bootstrap.servers=${addressOf(side)}`] }),
  ],
  '--profile': [...anywhere((side) => ['--profile', side]), (side) => ({ after: [`--profile=local-${side}`] })],
  '--command-config': [
    ...anywhere((side) => ['--command-config', fileOf(side, 'java')]),
    (side) => ({ after: [`--command-config=${fileOf(side, 'kcat')}`] }),
  ],
  OTTLA_URL: variable('OTTLA_URL', (side) => `http://${addressOf(side)}`),
  OTTLA_COMMAND_CONFIG: [
    ...variable('OTTLA_COMMAND_CONFIG', (side) => fileOf(side, 'java')),
    ...variable('OTTLA_COMMAND_CONFIG', (side) => fileOf(side, 'kcat')),
  ],
  OTTLA_BOOTSTRAP_SERVERS: variable('OTTLA_BOOTSTRAP_SERVERS', addressOf),
  OTTLA_PROFILE: [
    ...variable('OTTLA_PROFILE', (side) => side),
    ...variable('OTTLA_PROFILE', (side) => `local-${side}`),
  ],
  'ottla profile use': [(side) => ({ env: { XDG_CONFIG_HOME: settings.get(side) } })],
  'the broker that runs here': [(side) => ({ env: isolatedInstancesEnv(machines.get(side)?.['TMPDIR'] ?? '') })],
};
const ON_THE_LINE = ['--bootstrap-server', '-X', '--profile', '--command-config'];

sharedSetup(async () => {
  for (const side of SIDES) {
    files.set(`${side} java`, file(`bootstrap.servers: ${addressOf(side)}\nrequest.timeout.ms=30000\n`));
    files.set(`${side} kcat`, file(`metadata.broker.list=${addressOf(side)}\n`));
    machines.set(side, envWithBrokers(otherThan(side), side));
  }
  for (const chosen of [undefined, ...SIDES]) {
    const env = envWithBrokers();
    for (const side of SIDES)
      expect((await run(['profile', 'add', side, '-b', addressOf(side)], { env })).code).toBe(0);
    if (chosen !== undefined) expect((await run(['profile', 'use', chosen], { env })).code).toBe(0);
    settings.set(chosen, env['XDG_CONFIG_HOME']);
  }
  files.set('seed', file('topics: [orders]\n', 'seed.yaml'));
  files.set('offsets', file('{"version":1,"partitions":[{"topic":"orders","partition":0,"offset":0}]}'));
});

async function helpOf(name: string): Promise<string> {
  const terminal = { stdout: true, stderr: true };
  const { stdout } = await ottla(['ottla', name, '--help'], { terminal, columns: 1000, calledAs: name });
  return stdout.replaceAll(/\\\n +/g, '');
}

const NAMES = [...COMMANDS.keys()];
const HELPS = new Map(await Promise.all(NAMES.map(async (name) => [name, await helpOf(name)] as const)));
/** The list of options has the address. kafka-cluster shows it only in its examples. */
const HAS_ADDRESS = /^ +(?:-b, )?--(?:bootstrap-server|broker-list) |^ +(?:ottla )?kafka-cluster .*--bootstrap-server/m;
const CONNECTING = NAMES.filter((name) => HAS_ADDRESS.test(HELPS.get(name) ?? ''));

/** Lines for the commands whose first example takes long, needs a file, or disturbs the others. Every other command runs its first example. */
const OWN_LINES: Record<string, () => string> = {
  seed: () => files.get('seed') ?? '',
  wait: () => '--topic orders --count 0',
  fault: () => 'list',
  'kafka-broker-api-versions': () => '--output text',
  'kafka-preferred-replica-election': () => '--output text',
  ui: () => '--port 0',
  'kafka-delete-records': () => `--offset-json-file ${files.get('offsets')}`,
  'kafka-reassign-partitions': () => '--list',
  'kafka-producer-perf-test': () => '--topic orders --num-records 1 --record-size 1 --throughput -1',
  'kafka-consumer-perf-test': () => '--topic orders --num-records 1 --timeout 1',
  'kafka-share-consumer-perf-test': () => '--topic orders --num-records 1 --timeout 1',
  'kafka-e2e-latency': () => '--topic none --num-records 1 --producer-acks 1 --record-size 1',
  'kafka-delegation-tokens': () => '--describe -X client.id=tokens',
};

function lineOf(name: string): string[] {
  const own = OWN_LINES[name]?.();
  if (own !== undefined) return own.split(' ');
  const examples = (HELPS.get(name) ?? '').split('\n').filter((line) => /^ +[^ #]/.test(line));
  const example = examples.find((line) => line.includes(name))?.replace(new RegExp(`^.*?(?=${name})`), '') ?? '';
  const words = splitWords(example.replace(/ (?:\|\|?|&&) .*/, ''));
  const isAddress = (word = ''): boolean => /^--(?:bootstrap-server|broker-list)$/.test(word);
  return words.slice(1).filter((word, at) => !isAddress(word) && !isAddress(words[at]));
}

interface Use {
  readonly way: string;
  readonly side: Side;
  readonly naming: Naming;
}

/** The manual's rule. Returns no broker for a line that must be rejected. */
function expected(name: string, uses: readonly Use[]): Side[] {
  const takesUrl = HELPS.get(name)?.includes('OTTLA_URL') === true;
  const [first, second] = uses.filter(({ way }) => way !== 'OTTLA_URL' || takesUrl);
  if (first === undefined) return uses.map(({ side }) => otherThan(side));
  if (second !== undefined && ON_THE_LINE.includes(second.way) && [first.way, second.way].includes('--profile'))
    return [];
  // Kafka's own tool lets its file win over its option.
  const isKafkasLine = uses.every(({ naming }) =>
    /^--(?:bootstrap-server|command-config)/.test(naming.after?.[0] ?? ''),
  );
  return [(name === 'kafka-verifiable-producer' && isKafkasLine ? (second ?? first) : first).side];
}

function* casesOf(seed: number): Generator<Use[]> {
  const random = seededRandom(seed);
  const anySide = (): Side => (random.int(2) === 0 ? 'left' : 'right');
  const use = (way: string, side: Side, spellings: Spelling[]): Use => ({
    way,
    side,
    naming: (spellings[random.int(spellings.length)] as Spelling)(side),
  });
  const ways = Object.entries(WAYS);
  for (const [at, [way, spellings]] of ways.entries()) {
    for (const spelling of spellings) yield [use(way, anySide(), [spelling])];
    for (const [lower, others] of ways.slice(at + 1)) {
      const side = anySide();
      yield [use(way, side, spellings), use(lower, otherThan(side), others)];
    }
  }
}

/** The first stands for all of Kafka's tools, and the second has a precedence of its own. */
const TOOLS_WITH_ALL_PAIRS = ['kafka-topics', 'kafka-verifiable-producer'];
const SHARES = 6;

function casesOfCommand(name: string): Use[][] {
  const seed = SEED + CONNECTING.indexOf(name);
  const hasAllPairs = IS_FULL_RUN || !name.startsWith('kafka-') || TOOLS_WITH_ALL_PAIRS.includes(name);
  return [...casesOf(seed)].filter((uses, i) => hasAllPairs || uses.length === 1 || (seed + i) % SHARES === 0);
}

describe(`with the seed ${SEED}`, () => {
  test.each(CONNECTING)('%s reaches only the right broker, and names it', async (name) => {
    const wrong: string[] = [];
    for (const uses of casesOfCommand(name)) {
      const namings = uses.map(({ naming }) => naming);
      // A command that overlooks the first way gets the other broker.
      const usual = { ...machines.get(otherThan(uses[0]?.side ?? 'left')), XDG_CONFIG_HOME: settings.get(undefined) };
      const env = Object.assign(usual, ...namings.map((naming) => naming.env));
      const [before, after] = [namings.flatMap((it) => it.before ?? []), namings.flatMap((it) => it.after ?? [])];
      const line = lineOf(name);
      // The options stand before a subcommand of Kafka's tools, except in kafka-cluster.
      const hasOptionsFirst = /^usage: /m.test(HELPS.get(name) ?? '') && name !== 'kafka-cluster';
      const argv = [...before, name, ...(hasOptionsFirst ? [...after, ...line] : [...line, ...after])];
      const call = { env, isStderrTerminal: true, stdin: 'a\n', mayBeEndless: true };
      const first = await run(argv, call);
      // A consumer's perf test may use up its millisecond before it has connected. Only then is a longer run worth its time.
      const patient = argv.map((word, i) => (argv[i - 1] === '--timeout' ? '5000' : word));
      const isCutShort = first.reached.length === 0 && argv.includes('--timeout');
      const { reached, stdout, stderr } = isCutShort ? await run(patient, call) : first;
      const right = expected(name, uses);
      // An address on the line and a selected local instance go without saying.
      const decisive = uses.find(({ side }) => side === right[0]);
      const isTold =
        ['--bootstrap-server', '--profile'].includes(uses[0]?.way ?? '') ||
        decisive?.naming.env?.['OTTLA_PROFILE']?.startsWith('local-') === true ||
        right.every((side) => (stdout + stderr).includes(addressOf(side)));
      if (reached.join() !== right.join() || !isTold)
        wrong.push(
          `${uses.map((it) => `${it.way}: ${it.side}`).join(', ')} reached [${reached}]\n${argv.join(' ')}\n${stderr}`,
        );
    }
    expect(wrong).toEqual([]);
  });
});

test('only the commands that run or show local brokers have no target', () => {
  expect(
    NAMES.filter((name) => !CONNECTING.includes(name))
      .sort()
      .join(' '),
  ).toBe(
    'cluster completion compose exec kafka-dump-log kafka-run-class kafka-server-start kafka-server-stop kafka-storage logs profile ps purge restart serve start status stop zookeeper-server-start zookeeper-server-stop zookeeper-shell',
  );
});
