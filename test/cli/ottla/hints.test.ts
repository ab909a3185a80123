/** Goal: help and hints teach one way to run an instance, and a pasted hint reaches the cluster that was meant. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { replacementHint } from '../../../src/cli/instances/resize-hints.ts';
import { COMPOSE_EXEC_HINT, notFoundHint } from '../../../src/cli/ottla/exec/hints.ts';
import { startBroker } from '../../../src/index.ts';
import { clusterCommand } from '../../../src/instances/cluster-command.ts';
import { clusterEnvironment } from '../../../src/instances/context.ts';
import { Cluster } from '../../../src/local/cluster/cluster.ts';
import { recoveryCommand } from '../../../src/local/cluster/faults/recovery-command.ts';
import { requireDefaultDirectory } from '../../../src/local/cluster/layout.ts';
import { DataHome } from '../../instances/data-home.ts';
import { ottla } from '../../support/ottla.ts';

test.each([
  ['reset', /: ottla groups reset GROUP --to start\n/],
  ['reset billing', /: ottla groups reset billing --to start\n/],
  ['exec -it kafka /bin/sh', /: ottla compose exec SERVICE sh\n/],
  ['create cluster lab', /: ottla start lab --brokers 3 --create\n/],
  ['start shop --port 0', /: ottla start shop --create --port 0\n/],
  ['start --name shop --config missing', /: ottla start shop --create --config missing\n/],
  ['start shop lab --create', /--create is for one instance/],
  ['cluster status --data-dir missing', /: ottla start --brokers 3 --data-dir .*missing/],
])('"%s" fails with the hint %s', async (line, hint) => {
  expect(await ottla(line, { env: new DataHome().env })).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(hint),
  });
});

test("help --all lists Kafka's tools after ottla's own commands", async () => {
  const [own, tools] = (await ottla('help --all')).stdout.split("\nKafka's tools:\n");
  expect(own?.match(/^ {2}\S*groups/gm)).toEqual(['  groups']);
  expect(tools).toContain('\n  consumer-groups ');
});

test('a hint keeps the address, and names each config with the given prefix', async () => {
  await using broker = await startBroker();
  const address = broker.bootstrapServers;
  const stderrOf = async (line: string) => (await ottla(line, { address })).stderr;
  expect(await stderrOf('groups')).toContain(`ottla consume TOPIC -g NAME -b ${address}\n`);
  expect(await stderrOf('groups describe billing')).toContain(`ottla groups -b ${address}\n`);
  expect(await stderrOf('topics')).toContain(`ottla topics create NAME -b ${address}\n`);
  expect(await stderrOf('topics create t -c retention=1d')).toContain('Did you mean retention.ms or retention.bytes?');
});

test('a hint of ottla schemas keeps the registry, but no credentials', async () => {
  await using broker = await startBroker({ page: true });
  const { bootstrapServers: address } = broker;
  const targets = [
    [`-b ${address}`, `-b ${address}`],
    [`--schema-registry http://${address}`, `--schema-registry http://${address}`],
    [`--schema-registry http://alice:secret@${address}`, '--schema-registry URL'],
  ];
  for (const [given, suggested] of targets) {
    expect((await ottla(`schemas list ${given}`)).stderr).toContain(`ottla schemas create SUBJECT FILE ${suggested}\n`);
    for (const command of ['list', 'get', 'delete'])
      expect((await ottla(`schemas ${command} orders ${given}`)).stderr).toContain(`ottla schemas list ${suggested}\n`);
  }
});

test('a whole cluster is suggested by its name, and a node with ottla cluster', () => {
  const home = new DataHome();
  const { directory } = home.addCluster('lab');
  expect(clusterCommand(directory, ['start', '-d'], home.env)).toBe('ottla start lab');
  expect(clusterCommand(directory, ['stop'], home.env)).toBe('ottla stop lab');
  expect(clusterCommand(directory, ['stop', '2'], home.env)).toMatch(/^ottla cluster stop 2 --data-dir /);
});

test.each(['shpo', '2'])('at a terminal, "start %s" creates no broker', async (name) => {
  const home = new DataHome();
  home.addBroker('shop');
  expect(await ottla(['start', name], { env: home.env, terminal: true })).toMatchObject({ code: 1 });
  expect(home.names()).toEqual(['shop']);
});

test('the only cluster needs no name at a terminal, except to delete it or while another instance is selected', async () => {
  const home = new DataHome();
  home.addCluster('lab');
  home.addBroker('shop');
  const stderrOf = async (line: string, terminal: boolean, env = {}) =>
    (await ottla(`cluster ${line}`, { env: { ...home.env, ...env }, terminal })).stderr;
  expect(await stderrOf('kill 1', true)).toMatch(/^Using "lab"/);
  expect(await stderrOf('kill 1', false)).toContain('ottla cluster kill 1 --name lab\n');
  expect(await stderrOf('kill 1', true, { OTTLA_PROFILE: 'shop' })).toContain('ottla cluster kill 1 --name lab\n');
  expect(await stderrOf('purge --yes', true)).toContain('ottla cluster purge --name lab\n');
  expect(home.names().sort()).toEqual(['lab', 'shop']);
});

test('of several clusters, the one in the directory is suggested', () => {
  const home = new DataHome();
  const directories = ['lab', 'shop'].map((name) => home.addCluster(name).directory);
  expect(directories.map((it) => clusterCommand(it, ['stop'], home.env))).toEqual([
    'ottla stop lab',
    'ottla stop shop',
  ]);
});

test('the recovery command for a cluster in the data home has its name', () => {
  const home = new DataHome();
  const { directory } = home.addCluster('lab', join(requireDefaultDirectory('clusters', home.env), 'lab'));
  const cluster = Cluster.open(directory, clusterEnvironment(home.context()));
  expect(recoveryCommand(cluster, [2], home.env)).toBe('ottla cluster start 2 --name lab');
  expect(recoveryCommand(cluster, [1, 2], home.env)).toBe('ottla start lab');
});

test('the recovery command for a cluster elsewhere has its size and directory', () => {
  const home = new DataHome();
  const cluster = Cluster.open(home.addCluster('lab').directory, clusterEnvironment(home.context()));
  expect(recoveryCommand(cluster, [1, 2], home.env)).toMatch(/^ottla start --brokers 2 --data-dir .*disk.lab/);
});

test.each([
  [1, 'ottla start single --create'],
  [3, 'ottla start cluster-3 --brokers 3'],
])('the replacement with %i brokers for an instance on other ports gets a new name', (brokers, command) => {
  const home = new DataHome();
  home.addCluster('lab');
  expect(replacementHint(home.instance('lab'), brokers, home.env).toString()).toContain(
    `: ottla stop lab && ${command}`,
  );
});

test.each([
  ['compose.yml', 'ottla compose -f compose.yml up -d'],
  ['cluster --create', 'ottla start --brokers 3'],
])('at a terminal, "start %s" suggests "%s" instead of creating a broker', async (args, command) => {
  const home = new DataHome();
  // With a missing file, a failure of this test leaves no broker running.
  const options = { env: home.env, terminal: true, args: ['--config', home.path('missing')] };
  expect((await ottla(`start ${args}`, options)).stderr).toContain(command);
});

test('exec suggests compose exec only when a shell or a Kafka tool follows the unknown command', () => {
  const args = ['sh', '/bin/bash', 'kafka-topics', 'publish', 'test.sh'];
  expect(args.filter((arg) => notFoundHint('kafka', [arg]) === COMPOSE_EXEC_HINT)).toEqual(args.slice(0, 3));
});
