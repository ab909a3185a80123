/**
 * Goal: in every combination of running, restarted, stopped and dead instances, the commands do what `currentInstance`
 * and `actionFor` decide. Idle processes stand in for the nodes, and tunnels lead their ports to brokers in this process.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { writeRuntimeState } from '../../../../../src/common/base/system/files/runtime-directory.ts';
import { identifyChild } from '../../../../../src/common/base/system/processes/process-identity.ts';
import { actionFor, currentInstance } from '../../../../../src/instances/current-instance.ts';
import { entryOfThisProcess, type RunningNode } from '../../../../../src/instances/running-nodes.ts';
import { keepingUptime } from '../../../../../src/instances/uptime.ts';
import { type Broker, startBroker } from '../../../../../src/testing/start-broker.ts';
import { DataHome, remove, write } from '../../../../instances/data-home.ts';
import { ottla } from '../../../../support/ottla.ts';
import { answerPrompts } from '../../../../support/prompts.ts';
import { sharedSetup } from '../../../../support/shared-setup.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';

/** They are started in this order, at the times 10, 20 and 30. */
const PORTS = { usual: 9092, shop: 9300, crm: 9400 } as const;
type Name = keyof typeof PORTS;
const NAMES = Object.keys(PORTS) as Name[];
const STOP_TIMES = { 'stopped early': 15, 'stopped late': 40 } as const;
const RESTART_TIME = 35;
type State = 'absent' | 'running' | 'restarted' | 'died' | keyof typeof STOP_TIMES;
type Situation = Partial<Record<Name, State>>;

const startTimeOf = (name: Name): number => 10 * (NAMES.indexOf(name) + 1);
const isUp = (state: State | undefined): boolean => state === 'running' || state === 'restarted';

const brokers = new Map<Name, Broker>();
const brokerOf = (name: Name): Broker => brokers.get(name) ?? expect.unreachable();
sharedSetup(async () => {
  for (const name of NAMES) brokers.set(name, await startBroker({ topics: [`of-${name}`] }));
  return async () => void (await Promise.all([...brokers.values()].map((broker) => broker.close())));
});

/** The choices of each prompt. Without an `answer`, the user cancels it. */
let prompts: string[][] = [];
let answer: string | undefined;
beforeEach(() => {
  [prompts, answer] = [[], undefined];
});
answerPrompts(({ choices = [] }: { choices?: string[] }) => {
  prompts.push(choices.map((choice) => choice.replace(/\W.*/, '')));
  const chosen = choices.find((choice) => answer !== undefined && new RegExp(`^(?:${answer})`).test(choice));
  return chosen ?? Promise.reject(Object.assign(new Error(), { name: 'ExitPromptError' }));
});

class Machine {
  readonly home = new DataHome();
  readonly #children = new Map<Name, ChildProcess>();

  static async with(situation: Situation): Promise<Machine> {
    const machine = new Machine();
    onTestFinished(async () => void (await Promise.all(NAMES.map((name) => machine.#kill(name)))));
    for (const name of NAMES) await machine.#add(name, situation[name] ?? 'absent');
    return machine;
  }

  async #add(name: Name, state: State): Promise<void> {
    if (state === 'absent') return;
    const dataDir = this.home.path(`disk/${name}`);
    const entry = {
      ...entryOfThisProcess({
        name,
        nodeId: 1,
        roles: ['broker', 'controller'],
        clusterId: brokerOf(name).clusterId,
        bootstrapServers: `127.0.0.1:${PORTS[name]}`,
        ports: [PORTS[name]],
        dataDir,
        dataDirs: [dataDir],
        startedAtMs: 1000 * startTimeOf(name),
      }),
      // No process has this id.
      pid: 2 ** 30,
    };
    this.home.addBroker(name, { entry });
    write(join(dataDir, `of-${name}-0`, 'partition.metadata'));
    write(this.home.path(`ottla/logs/${name}.log`), `log of ${name}\n`);
    if (state === 'died') {
      const lock = write(join(dataDir, '.lock'), JSON.stringify({ pid: entry.pid, startedAt: '1' }));
      utimesSync(lock, startTimeOf(name), startTimeOf(name));
    }
    if (state === 'stopped early' || state === 'stopped late')
      utimesSync(dataDir, STOP_TIMES[state], STOP_TIMES[state]);
    if (isUp(state)) this.#start(name, entry);
    if (state === 'restarted')
      await keepingUptime(this.home.instance(name), this.home.env, async () => {
        await this.#kill(name);
        this.#start(name, { ...entry, startedAtMs: 1000 * RESTART_TIME });
      });
  }

  #start(name: Name, entry: RunningNode): void {
    const child = spawn('sleep', ['600'], { argv0: 'ottla serve' });
    this.#children.set(name, child);
    const node = { ...entry, ...identifyChild(child, undefined), logPath: this.home.path(`ottla/logs/${name}.log`) };
    writeRuntimeState(this.home.env, (directory) => write(join(directory, `${node.pid}.json`), JSON.stringify(node)));
  }

  async #kill(name: Name): Promise<void> {
    const child = this.#children.get(name);
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }

  run(line: string, terminal = false, env: NodeJS.ProcessEnv = {}) {
    prompts = [];
    const tunnels = NAMES.map((name) => `127.0.0.1:${PORTS[name]}=${brokerOf(name).bootstrapServers}`).join();
    const args = /^(?:stop|restart|status|logs|profile|ps)/.test(line) ? [] : ['--connect-to', tunnels];
    return ottla(line, { env: { ...this.home.env, ...env }, terminal, args });
  }

  running(): Name[] {
    return NAMES.filter((name) => this.home.names().includes(name) && this.home.instance(name).isRunning);
  }
}

const topicsCommand = (name: Name, line: string) =>
  ottla(`topics ${line}`, { address: brokerOf(name).bootstrapServers });

/** Runs a line that deletes the topic `doomed`, and returns the brokers that have lost it. */
async function losersOf(run: () => Promise<unknown>): Promise<Name[]> {
  for (const name of NAMES) await topicsCommand(name, 'create doomed --if-not-exists');
  await run();
  const lists = await Promise.all(NAMES.map((name) => topicsCommand(name, '--list')));
  return NAMES.filter((_, i) => !lists[i]?.stdout.includes('doomed'));
}

function choiceIn(situation: Situation, how: string) {
  const candidates = NAMES.filter((name) => isUp(situation[name])).map((name) => ({
    name,
    portClaim: name === 'usual' ? ('listens' as const) : ('none' as const),
    sinceMs: startTimeOf(name),
    startedAtMs: situation[name] === 'restarted' ? RESTART_TIME : startTimeOf(name),
  }));
  const down = NAMES.flatMap((name) => {
    const state = situation[name] ?? 'absent';
    if (state === 'absent' || state === 'running' || state === 'restarted') return [];
    const atMs = state === 'died' ? startTimeOf(name) : STOP_TIMES[state];
    return { name, hasDied: state === 'died', hasDefaultPort: name === 'usual', atMs };
  });
  const [named, selected] = [
    how === 'named' ? 'shop' : undefined,
    how === 'unnamed' ? undefined : how === 'named' ? 'crm' : 'shop',
  ];
  return currentInstance({ named, selected, candidates, down });
}

const STATES: Record<Name, readonly State[]> = {
  usual: ['absent', 'running', 'died', 'stopped early', 'stopped late'],
  shop: ['running', 'restarted', 'died', 'stopped late'],
  crm: ['absent', 'running', 'died', 'stopped late'],
};

/** One situation for each answer of the function. */
const TABLE = new Map(
  STATES.usual
    .flatMap((usual) => STATES.shop.flatMap((shop) => STATES.crm.map((crm) => ({ usual, shop, crm }))))
    .flatMap((situation) =>
      ['unnamed', 'selected', 'named'].flatMap((how) => {
        const choice = choiceIn(situation, how);
        if (choice === undefined || !NAMES.some((name) => isUp(situation[name]))) return [];
        const title =
          'name' in choice
            ? `${choice.reason}, ${situation.shop}`
            : `${choice.reason} ${choice.instance.name}, ${choice.doubt?.kind ?? 'no doubt'} ${choice.doubt?.rival.name ?? ''}, 9092 ${situation.usual}`;
        return [[title, { situation, how, choice }] as const];
      }),
    ),
);

describe.skipIf(IS_WINDOWS)('the table', () => {
  test('has every reason and every doubt', () => {
    const choices = [...TABLE.values()].map(({ choice }) => choice);
    expect(new Set(choices.map(({ reason }) => reason))).toEqual(
      new Set(['named', 'selected', 'only', 'port', 'newest']),
    );
    expect(new Set(choices.flatMap((choice) => ('name' in choice ? [] : choice.doubt?.kind)))).toEqual(
      new Set([undefined, 'died', 'order', 'stopped']),
    );
  });

  describe.each(['terminal', 'script'])('in a %s', (place) => {
    test.for([...TABLE])('%s', async ([, { situation, how, choice }]) => {
      const isTerminal = place === 'terminal';
      const machine = await Machine.with(situation);
      const env = { OTTLA_PROFILE: { unnamed: undefined, selected: 'shop', named: 'crm' }[how] };
      const run = (line: string, name: string) =>
        machine.run(how === 'named' ? `${line} ${name}` : line, isTerminal, env);
      const name = ('name' in choice ? choice.name : choice.instance.name) as Name;
      const acted = isUp(situation[name]) ? [name] : [];
      const actionOf = (effect: 'delete' | 'stop') =>
        'name' in choice ? 'use' : actionFor(choice, effect, isTerminal);

      for (const line of ['topics', 'topics --list']) {
        const { stdout, stderr } = await run(line, '--profile shop');
        expect(stdout.match(/(?<=of-)\w+/g) ?? [], line).toEqual(acted);
        const isAnnounced = isTerminal && (choice.reason === 'port' || choice.reason === 'newest');
        expect(stderr.match(/^Using.*/gm) ?? []).toEqual(
          isAnnounced ? [`Using "${name}" (127.0.0.1:${PORTS[name]})`] : [],
        );
      }
      expect((await run('status', 'shop')).stdout).toMatch(new RegExp(`^Name: +${name}\n`));
      expect((await run('logs', 'shop')).stdout).toBe(`log of ${name}\n`);

      for (const line of ['topics delete doomed', 'topics --delete --topic doomed']) {
        const action = actionOf('delete');
        const losers = await losersOf(async () => {
          const { code, stderr } = await run(line, '--profile shop');
          expect([prompts.length, code], stderr).toEqual(
            action === 'ask' ? [1, 130] : [0, action === 'use' && acted.length > 0 ? 0 : 1],
          );
          const rival = 'name' in choice ? undefined : choice.doubt?.rival.name;
          if (action === 'refuse')
            for (const word of [`"${name}"`, `"${rival}"`, '--profile']) expect(stderr).toContain(word);
          if (action === 'ask') expect(prompts[0]).toEqual(expect.arrayContaining([name, rival ?? name]));
        });
        expect(losers, line).toEqual(action === 'use' ? acted : []);
      }

      const [before, action] = [machine.running(), actionOf('stop')];
      const { code, stderr } = await run('stop', 'shop');
      expect([prompts.length, code], stderr).toEqual({ ask: [1, 130], refuse: [0, 1], use: [0, 0] }[action]);
      expect(machine.running()).toEqual(before.filter((each) => action !== 'use' || each !== name));
    });
  });
});

describe.skipIf(IS_WINDOWS)('after the owner of port 9092 has died', () => {
  const DIED: Situation = { usual: 'died', shop: 'running' };
  const isRefused = async (machine: Machine, line: string): Promise<boolean> =>
    (await machine.run(line)).stderr.includes('"usual" has died');

  test.each([
    ['topics alter of-shop -c retention.ms=1000', true],
    ['topics alter of-shop retention.bytes=1', true],
    ['topics alter of-shop --delete-config cleanup.policy', true],
    ['configs set max.message.bytes=999999,retention.ms=1000 -t of-shop', true],
    ['configs set log.retention.ms=1000 --broker default', true],
    ['configs --alter --topic of-shop --add-config retention.ms=1000', true],
    ['configs --alter --topic of-shop --add-config-file none', true],
    ['topics empty of-shop', true],
    ['groups reset g -t of-shop --to end --yes', true],
    ['groups --reset-offsets --group g --topic of-shop --to-latest --execute', true],
    ['groups --delete --group g --dry-run', true],
    ['kafka-share-groups --delete-offsets --group g --topic of-shop --dry-run', true],
    ['topics alter of-shop -c max.message.bytes=999999', false],
    ['configs set max.message.bytes=999999 -t of-shop', false],
    ['configs --alter --topic of-shop --add-config max.message.bytes=999999', false],
    ['topics --create --if-not-exists --topic short --config retention.ms=1000', false],
    ['groups reset g -t of-shop --to end --dry-run', false],
    ['groups --reset-offsets --group g --topic of-shop --to-latest', false],
    ['kafka-features downgrade --feature group.version=0 --dry-run', false],
    ['produce of-shop', false],
  ])('a script with "%s" is refused: %s', async (line, expected) => {
    expect(await isRefused(await Machine.with(DIED), line)).toBe(expected);
  });

  test.each(['kafka-topics --topic doomed', 'groups --reset-offsets --group g --topic of-shop --to-latest'])(
    'a terminal is asked before "%s" offers to delete',
    async (line) => {
      answer = 'delete|usual';
      const { code, stderr } = await (await Machine.with(DIED)).run(line, true);
      expect([code, prompts.at(-1)], stderr).toEqual([1, ['usual', 'shop']]);
    },
  );

  test.for([
    ['usual', []],
    ['shop', ['shop']],
  ] as const)('a deletion follows the answer %s', async ([name, losers]) => {
    const machine = await Machine.with(DIED);
    answer = name;
    expect(await losersOf(() => machine.run('topics delete doomed', true))).toEqual(losers);
    expect(prompts).toEqual([['usual', 'shop']]);
  });

  test('a stop of it ends the doubt of scripts, and a terminal still asks', async () => {
    const machine = await Machine.with(DIED);
    expect(await machine.run('stop usual')).toMatchObject({ code: 0 });
    expect(await losersOf(() => machine.run('topics delete doomed', true))).toEqual([]);
    expect(await losersOf(() => machine.run('topics delete doomed'))).toEqual(['shop']);
  });

  test.each(['stop --all', 'stop'])('"%s" marks it as stopped', async (line) => {
    const { home } = await Machine.with(line === 'stop' ? { usual: 'died' } : DIED);
    expect(await ottla(line, { env: home.env })).toMatchObject({ code: 0 });
    expect(existsSync(home.path('disk/usual/.lock'))).toBe(false);
  });

  test('there is no doubt when its data is gone, or Apache Kafka has it', async () => {
    const machine = await Machine.with(DIED);
    const lock = write(machine.home.path('disk/usual/.lock'));
    expect(await isRefused(machine, 'topics empty of-shop')).toBe(false);
    await machine.run('stop usual');
    expect(existsSync(lock)).toBe(true);
    remove(machine.home.path('disk/usual'));
    expect(await machine.run('topics empty of-shop', true)).toMatchObject({ code: 0 });
  });

  test('only a terminal is asked when its data is gone, and it was started after the running one', async () => {
    const machine = await Machine.with({ shop: 'running' });
    const entry = { pid: 2 ** 30, bootstrapServers: '127.0.0.1:9092', ports: [9092], startedAtMs: 50_000 };
    remove(machine.home.addBroker('harness', { entry }).directory);
    expect([(await machine.run('topics empty of-shop', true)).code, prompts]).toEqual([130, [['harness', 'shop']]]);
    expect(await machine.run('topics empty of-shop')).toMatchObject({ code: 0 });
  });

  test.each(['status', 'logs', 'ps'])('%s says so on a terminal, until it is stopped', async (line) => {
    const machine = await Machine.with(DIED);
    const says = async (terminal: boolean) => /has died/.test(Object.values(await machine.run(line, terminal)).join());
    expect([await says(true), await says(false)]).toEqual([true, false]);
    expect((await machine.run('stop usual')).stderr).toContain('had died');
    expect(await says(true)).toBe(false);
  });

  test('an ephemeral broker counts too', async () => {
    const { home } = await Machine.with({ shop: 'running' });
    // Its process id is in use, as it is until the parent has reaped the process.
    const entry = { pid: process.ppid, bootstrapServers: '127.0.0.1:9092', ports: [9092], isEphemeral: true };
    write(
      join(home.addBroker('usual', { entry }).directory, '.lock'),
      JSON.stringify({ pid: 2 ** 30, startedAt: '1' }),
    );
    expect((await ottla('topics empty none', { env: home.env })).stderr).toContain('"usual" has died');
  });
});

describe.skipIf(IS_WINDOWS)('a lifecycle command', () => {
  test.each(['stop', 'restart', 'status', 'logs'])(
    '%s acts on no other when the selected instance is gone',
    async (line) => {
      const machine = await Machine.with({ crm: 'running' });
      const stderr = expect.stringContaining('the selected instance "shop" does not exist');
      expect(await machine.run(line, false, { OTTLA_PROFILE: 'shop' })).toMatchObject({ code: 1, stderr });
      expect(machine.running()).toEqual(['crm']);
    },
  );

  test('stop names the running instance that it leaves alone', async () => {
    const machine = await Machine.with({ shop: 'stopped late', crm: 'running' });
    expect((await machine.run('stop', false, { OTTLA_PROFILE: 'shop' })).stderr).toContain('ottla stop crm');
    expect((await machine.run('stop shop')).stderr).toBe('');
  });

  test('stop succeeds when the selected instance is gone and nothing runs', async () => {
    const machine = await Machine.with({ crm: 'stopped late' });
    expect(await machine.run('stop', false, { OTTLA_PROFILE: 'shop' })).toMatchObject({ code: 0 });
  });

  test('stop means the running instance while a remote profile is selected', async () => {
    const machine = await Machine.with({ crm: 'running' });
    for (const line of ['profile add staging -b localhost:1', 'profile use staging', 'stop'])
      expect(await machine.run(line), line).toMatchObject({ code: 0 });
    expect(machine.running()).toEqual([]);
  });
});

describe.skipIf(IS_WINDOWS)('an unknown topic', () => {
  test.each(['topics describe', 'topics delete', 'tail', 'consume -e', 'topics --describe --topic'])(
    'of "%s" names the running instance that has it',
    async (line) => {
      const machine = await Machine.with({ usual: 'stopped early', shop: 'running', crm: 'running' });
      const env = { OTTLA_PROFILE: 'crm' };
      expect((await machine.run(`${line} of-shop`, true, env)).stderr.replaceAll(/\s+/g, ' ')).toContain(
        '"shop" (127.0.0.1:9300) has of-shop. To use it, add --profile shop.',
      );
      for (const topic of ['of-usual', 'of'])
        expect((await machine.run(`${line} ${topic}`, true, env)).stderr).not.toContain('--profile');
    },
  );
});
