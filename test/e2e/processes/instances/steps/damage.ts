/** The steps that delete, truncate or edit files. Most go on with a command, which must cope with the damage. */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { removeTempDir } from '../../../../support/processes.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';
import { checkAsClient } from '../client-checks.ts';
import { isLive, isMissing, type ModelInstance } from '../model.ts';
import type { Run, Step } from '../run.ts';
import { CLASSIC, firstLogDir, type Properties } from '../setups.ts';
import { expectFailure, expectStopped, expectSuccess, runAction, runComplete, writeFiles } from './commands.ts';
import { mayLackOptions, restart, start, startWithOptions } from './start.ts';
import { kill, purge, stop } from './stop.ts';

export const cleanTemporaryDirectories: Step = async ({ machine }) => {
  for (const shell of [0, 1]) removeTempDir(machine.temporaryDirectory(shell));
  return true;
};

/** Unmounts the disk of a stopped instance, or mounts it again. */
export const moveDisk: Step = async ({ machine }, instance) => {
  const { setup, state } = instance;
  if (setup.isInDataHome || (state !== 'stopped' && state !== 'unmounted')) return false;
  const [mounted, away] = [machine.diskOf(setup.label), `${machine.diskOf(setup.label)}-away`];
  if (state === 'stopped') renameSync(mounted, away);
  else renameSync(away, mounted);
  instance.state = state === 'stopped' ? 'unmounted' : 'stopped';
  return true;
};

export const deleteDirectory: Step = async (run, instance) => {
  const { directory, setup } = instance;
  const wasLive = isLive(instance);
  if (isMissing(instance) || (wasLive && IS_WINDOWS)) return false;
  // A running node could write into a half-deleted directory.
  renameSync(directory, `${directory}-deleted`);
  removeTempDir(`${directory}-deleted`);
  // This is only the parent of its data directories.
  if (setup === CLASSIC) mkdirSync(directory);
  instance.state = 'deleted';
  // A node without its directory may exit at any time, so the model cannot stay in that state.
  return !wasLive || run.chooseValue({ start, restart, stop, purge })(run, instance);
};

/** Expects a restart that either works, or fails and stops nothing. */
const tryRestart: Step = async (run, instance) => {
  if ((await runAction(run, instance, 'restart')).code !== 0) return true;
  await expectStopped(instance);
  run.model.restart(instance);
  return true;
};

export const deleteMetaProperties: Step = async (run, instance) => {
  if (instance.state !== 'running' && instance.state !== 'stopped') return false;
  const path = join(firstLogDir(instance), 'meta.properties');
  const backup = readFileSync(path);
  rmSync(path);
  await run.check();
  await run.chooseValue<Step>(isLive(instance) ? { start, restart: tryRestart, purge } : { purge })(run, instance);
  await run.check();
  if (isLive(instance) && !existsSync(path)) writeFileSync(path, backup);
  return true;
};

function damage(run: Run, path: string): void {
  const how = run.choose(['truncated', 'emptied', 'deleted']);
  if (how === 'deleted') rmSync(path);
  else truncateSync(path, how === 'emptied' ? 0 : Math.floor(statSync(path).size / 2));
}

/** The registry has all that is needed to write these files again. */
export const damageClusterFile: Step = async (run, instance) => {
  const { setup, directory } = instance;
  if (setup.family !== 'cluster' && setup.family !== 'compose') return false;
  if (isMissing(instance) || mayLackOptions(instance) || run.model.portHolder(instance)) return false;
  const files = ['cluster.json', 'node-1/server.properties', ...(setup.family === 'compose' ? ['compose.json'] : [])];
  const path = join(directory, run.choose(files));
  damage(run, path);
  if (run.chooseValue({ 'at once': false, 'after ps': true })) await run.check();
  await run.chooseValue({ restart, purge, ...(instance.state !== 'running' && { start }) })(run, instance);
  if (isLive(instance) && path.endsWith('.json')) expect(() => JSON.parse(readFileSync(path, 'utf8'))).not.toThrow();
  return true;
};

function recordPath({ machine }: Run, instance: ModelInstance): string {
  const parent = join(machine.dataHome, 'instances');
  const directory = JSON.stringify(instance.setup === CLASSIC ? firstLogDir(instance) : instance.directory);
  const paths = readdirSync(parent).map((name) => join(parent, name));
  const isOwn = (path: string): boolean => path.endsWith('.json') && readFileSync(path, 'utf8').includes(directory);
  return paths.find(isOwn) ?? expect.unreachable(`no record has ${directory}`);
}

/** The options of a broker are lost with its record, so only a complete command line starts it. */
const recoverBroker: Step = async (run, instance) => {
  const { name, setup, directory } = instance;
  const result = await run.machine.run([['ottla', isLive(instance) ? 'restart' : 'start', name]]);
  expectFailure(result, setup === CLASSIC ? '--create' : name);
  if (setup.family === 'serve' && (setup.isInDataHome || isLive(instance)))
    expect(result.stderr).toContain(`ottla start ${name} --create --data-dir ${directory}`);
  if (setup.family === 'serve' && setup.isInDataHome && !isLive(instance))
    expectFailure(await run.machine.run([['ottla', 'serve', '-d', '--name', name]]), '--data-dir');
  if (isLive(instance)) {
    await checkAsClient(instance);
    await run.chooseValue({ stop, kill })(run, instance);
  }
  return startWithOptions(run, instance);
};

/** A cluster has its options in its directory too, which ottla must be able to find. */
const recoverCluster: Step = async (run, instance) => {
  const { name, setup, directory } = instance;
  if (setup.isInDataHome || isLive(instance)) return restart(run, instance);
  expectFailure(await run.machine.run([['ottla', 'start', name]]), name);
  expectSuccess(await run.machine.run([['ottla', 'cluster', 'up', '-d', '--name', name, '--data-dir', directory]]));
  run.model.start(instance);
  return true;
};

export const damageRecord: Step = async (run, instance) => {
  const { setup, state } = instance;
  // A stopped ZooKeeper-era cluster does not know the broker whose record is lost.
  if (state !== 'running' && (state !== 'stopped' || setup === CLASSIC)) return false;
  if (run.model.portHolder(instance)) return false;
  damage(run, recordPath(run, instance));
  return (setup.family === 'serve' || setup.family === 'scripts' ? recoverBroker : recoverCluster)(run, instance);
};

/** Edits with which a start is known to fail. */
function invalidEdits({ model }: Run, instance: ModelInstance): Record<string, Properties> {
  const { setup, port } = instance;
  const other = model.live.find((it) => it !== instance);
  const controller = setup === CLASSIC ? '' : `,CONTROLLER://localhost:${port + 3}`;
  return {
    'wrong type': { 'num.partitions': 'x' },
    'out of range': { 'num.io.threads': 0 },
    'conflicting configs': { 'replica.fetch.wait.max.ms': 60_000, 'replica.lag.time.max.ms': 1000 },
    ...(setup.family === 'serve' && { 'other node id': { 'node.id': 7 } }),
    ...(setup === CLASSIC && { 'other node id': { 'broker.id': 7 } }),
    ...(setup.family === 'scripts' && {
      'missing keystore': {
        'listener.security.protocol.map': 'CLIENT:SSL,CONTROLLER:PLAINTEXT',
        'ssl.keystore.location': 'missing.jks',
        'ssl.keystore.password': 'secret',
      },
      ...(other && { 'busy port': { listeners: `CLIENT://localhost:${other.port}${controller}` } }),
    }),
  };
}

/** The command that would apply an invalid edit fails, and stops nothing. The user then reverts the edit. */
export const editInvalidly: Step = async (run, instance) => {
  const { setup, state, project } = instance;
  if (state !== 'running' || setup.family === 'cluster') return false;
  const edit = run.chooseValue<Properties | 'delete'>({ ...invalidEdits(run, instance), 'deleted file': 'delete' });
  if (edit === 'delete') rmSync(join(project, setup.family === 'compose' ? 'compose.yaml' : 'server.properties'));
  else writeFiles(instance, edit);
  const result = await (setup.family === 'compose' ? runComplete(run, instance) : runAction(run, instance, 'restart'));
  expect(result.code, 'the exit code').not.toBe(0);
  writeFiles(instance);
  return true;
};

/** A rejected option stops nothing, and is not among those that the next start repeats. */
export const giveInvalidOption: Step = async (run, instance) => {
  const { setup, name, state } = instance;
  if (!setup.hasSecurityFlags || (state !== 'running' && state !== 'stopped')) return false;
  const words = setup.family === 'cluster' ? ['cluster', 'up', '-d', '--name'] : ['start'];
  const { code } = await run.machine.run([['ottla', ...words, name, '--override', 'num.partitions=x']]);
  // Starting a running instance changes nothing, and may succeed with a warning.
  if (state === 'stopped') expect(code, 'the exit code').not.toBe(0);
  await run.check();
  return restart(run, instance);
};
