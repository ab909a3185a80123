/**
 * Goal: no lifecycle command loses settings or data in these fixed sequences of the model's steps. A line is
 * `SETUP: STEP, CHOICE, ...`, with the choices in the order in which the step makes them. An omitted choice is the first option.
 * A script that names an older release than the previous one needs the full run.
 */
import { describe, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { IS_WINDOWS, tempDirEnv } from '../../../support/system.ts';
import { liveReleasesSince } from '../../releases/builds.ts';
import { Run } from './run.ts';
import { SETUPS } from './setups.ts';
import { STEPS } from './steps/table.ts';

async function play(lines: readonly string[]): Promise<void> {
  const choices: string[] = [];
  await using run = await Run.create(0, (options) =>
    options.includes(choices[0] ?? '') ? options.indexOf(choices.shift() ?? '') : 0,
  );
  run.machine.spawnsCommands = false;
  for (const line of lines) {
    const [label, name = '', ...given] = line.split(/[:,] /);
    const setup = SETUPS.find((it) => it.label === label) ?? expect.unreachable(`unknown setup in "${line}"`);
    const { step } = STEPS.find((it) => it.name === name) ?? expect.unreachable(`unknown step in "${line}"`);
    choices.push(...given);
    expect(await run.take(name, step, setup), `"${line}" is possible`).toBe(true);
    expect(choices, `the unused choices of "${line}"`).toEqual([]);
  }
}

/**
 * Declares a test for each setup, which the lines without a setup mean.
 * @param setups labels; those after `|` are left to the full run
 */
function script(title: string, setups: string, lines: readonly string[]): void {
  const labels = (IS_FULL_RUN ? setups : setups.split('|')[0])?.match(/\w+/g) ?? [];
  for (const label of labels)
    test(`${title} (${label})`, () => play(lines.map((line) => (line.includes(': ') ? line : `${label}: ${line}`))));
}

describe('a start repeats the options', () => {
  script('after the directory was deleted', 'lab | cluster default alpha shop kraft classic', [
    'create, sasl',
    'stop',
    'delete the directory',
    'start',
  ]);
  script('with the cluster commands', 'cluster | lab', [
    'create, tls, --allow-control',
    'stop, cluster down',
    'start, cluster up -d',
  ]);
  script('with the cluster commands, without the directory', '| cluster lab', [
    'create, tls, --allow-control',
    'stop',
    'delete the directory',
    'start, cluster up -d',
    'stop',
    'delete the directory',
    'restart, cluster restart',
  ]);
  script('with the compose commands', '| shop', [
    'create, sasl, --allow-control',
    'stop, compose stop',
    'start, compose start',
    'restart, compose restart',
    'restart a node',
  ]);
  script('with serve --name', 'beta | default', ['create, tls, --allow-control', 'kill', 'start, serve --name']);
  script('of start --brokers', '| cluster', ['create, sasl, start --brokers', 'restart']);
  script('of the last complete command line', '| alpha lab shop kraft classic', [
    'create',
    'stop',
    'change options',
    'restart',
  ]);
  script('but not a dropped or rejected one', '| default', [
    'create, --allow-control',
    'stop',
    'drop an option',
    'stop',
    'give an invalid option',
  ]);
  script('but not an invalid one', 'lab', ['create', 'stop', 'give an invalid option']);
  script('but revives no password or user', 'alpha | default lab', [
    'create, sasl',
    'change bob, update',
    'restart',
    'change bob, delete',
    'restart',
    'stop',
    'start with options',
  ]);
  for (const release of liveReleasesSince('0.5.0')) {
    script(`of a running instance of ${release} with SASL`, 'default | alpha cluster shop kraft', [
      `create, sasl, ${release}`,
      'restart',
      'restart',
    ]);
    script(`of a killed instance of ${release}`, '| beta cluster', [`create, ${release}`, 'kill', 'start', 'restart']);
  }
  for (const release of liveReleasesSince('0.6.0')) {
    script(`of ${release} with TLS`, 'beta lab', [
      `create, tls, --allow-control, ${release}`,
      'change bob, delete',
      'restart',
    ]);
    script(`of ${release} with SASL and without the directory, or fails`, 'lab classic', [
      `create, sasl, ${release}`,
      'kill',
      'delete the directory',
      'start',
    ]);
  }
  script('with a truncated record, or fails', 'beta | alpha cluster lab shop kraft', [
    'create, sasl',
    'stop',
    'damage the record',
  ]);
  script('of a running instance without a record, or fails', '| alpha lab shop classic', [
    'create, sasl',
    'damage the record, deleted',
  ]);
  script('with a truncated cluster.json', 'shop | lab', ['create, sasl', 'damage a cluster file']);
  script('without compose.json', '| shop', [
    'create',
    'stop',
    'damage a cluster file, compose.json, deleted, start, compose start',
  ]);
});

script('a start after a crash waits for the old sessions of the brokers to end', '| classic', [
  'create',
  'kill broker 1',
  'kill, dismiss it',
  'start with options, server scripts',
]);

describe('a working node keeps running', () => {
  script('after an invalid edit', 'kraft | alpha shop classic', [
    'create',
    'edit invalidly, wrong type',
    'edit invalidly, conflicting configs',
    'edit invalidly, deleted file',
  ]);
  script('after an edit of its id', '| alpha classic', ['create', 'edit invalidly, other node id']);
  script('after an edit of its listener', '| kraft classic', [
    'create',
    'beta: create, port B',
    'edit invalidly, busy port',
    'edit invalidly, missing keystore',
  ]);
  script('without meta.properties', 'default | lab shop kraft classic', [
    'create',
    'delete meta.properties, start',
    'delete meta.properties, restart',
    'delete meta.properties, purge',
  ]);
});

describe('no start takes the port', () => {
  script('of a killed node', 'cluster | lab shop classic', [
    'create',
    'kill broker 1',
    'default: create, start OPTIONS',
    'start',
  ]);
  script('of a killed node, although it had the port before', '| alpha kraft shop classic', [
    'create',
    'stop',
    'lab: create',
    'lab: kill broker 1',
    'start',
  ]);
  script('in a restart, which leaves no node running', 'classic', ['create', 'stop', 'alpha: create', 'restart']);
  script('of a running broker', 'alpha', [
    'create',
    'beta: create',
    'kill',
    'beta: create',
    'clean TMPDIR',
    'start',
    'change a topic',
    'beta: change a topic',
    'beta: change a topic',
  ]);
});

describe('purge removes everything', () => {
  script('on a full disk', 'beta | lab shop kraft classic', ['create', 'stop', 'purge, full disk']);
  script('of a running instance on a full disk', '| alpha cluster', ['create, tls', 'purge, full disk']);
  if (IS_WINDOWS) return;
  script('without the directory', '| alpha shop classic', ['create', 'delete the directory, purge']);
  script('with cluster purge, without the directory', 'lab', [
    'create',
    'delete the directory, purge, cluster purge --yes',
  ]);
  script('with compose down, without the directory', '| shop', [
    'create',
    'delete the directory, purge, compose down -v',
  ]);
});

describe('status, ps and logs', () => {
  script('print each line once', 'classic | alpha lab shop kraft', ['create', 'read the logs']);
  if (IS_WINDOWS) return;
  script('show suspended nodes', 'alpha | lab shop classic', [
    'create',
    'suspend, last broker',
    'suspend, all nodes, purge',
  ]);
});

describe('a name', () => {
  script('is free after its directory was deleted', 'alpha | lab', [
    'create',
    'stop',
    'delete the directory',
    'reuse the name',
  ]);
  script('keeps its data while the disk is unmounted', 'alpha | lab kraft classic', [
    'create',
    'stop',
    'move the disk',
    'start',
    'move the disk',
    'start',
  ]);
});

describe('the default target', () => {
  script('stays when the nodes of an older instance restart', 'lab | shop', [
    'create',
    'beta: create, port B',
    'restart a node, node 2',
    'kill broker 1',
    'start',
    'beta: change a topic',
  ]);
  script('stays when an older instance restarts', 'alpha | lab shop kraft classic', [
    'create',
    'beta: create, port B',
    'restart',
    'beta: change a topic',
  ]);
  script('stays when the nodes of an earlier release restart', '| lab shop', [
    'create, 0.6.0',
    'beta: create, port B',
    'restart a node, node 2',
    'restart a node, node 1',
  ]);
});

describe('with another instance selected', () => {
  const selectBeta = ['beta: create, port B', 'beta: select', 'beta: kill'];
  script('only purge needs a name', 'cluster', [
    ...selectBeta,
    'create',
    'restart a node',
    'stop, cluster stop',
    'purge, cluster purge --yes',
  ]);
  script('stop means the selected one', 'alpha', [
    ...selectBeta,
    'create',
    'stop without a name',
    'beta: start',
    'stop without a name',
    'beta: select',
    'stop without a name',
  ]);
  script('the default cluster is not created', '| lab', ['create', 'select', 'cluster: create, port B']);
  script('start --brokers creates the default cluster, and names the selected one', '| lab', [
    'create',
    'select',
    'cluster: create, port B, start --brokers',
  ]);
  script('the default cluster is created beside another kind', '| shop classic', [
    'create',
    'select',
    'cluster: create, port B',
  ]);
});

describe('a deletion without a name', () => {
  script('spares the others when the current instance has died, until that is dismissed', 'lab | alpha shop classic', [
    'beta: create, port B',
    'beta: change a topic',
    'create',
    'kill, dismiss it',
    'beta: change a topic',
  ]);
  script('spares both when an older instance was restarted', 'alpha | lab shop', [
    'create',
    'change a topic',
    'beta: create, port B',
    'beta: change a topic',
    'restart',
    'beta: change a topic',
  ]);
});

test.each(liveReleasesSince('0.5.0'))(
  'a newer cluster of %s is the default target with any TMPDIR',
  async (release) => {
    await using run = await Run.create(0, () => 0);
    const { machine, ports } = run;
    const start = `ottla cluster start -d --brokers 2 --port ${ports['port A']}`.split(' ');
    expect(await machine.run([start], { release, env: tempDirEnv(machine.root) })).toMatchObject({ code: 0 });
    expect(await machine.markedInstances()).toEqual(['cluster']);
  },
);
