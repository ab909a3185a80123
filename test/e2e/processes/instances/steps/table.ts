/** All steps, by their names in scripts. */
import type { Step } from '../run.ts';
import type { Setup } from '../setups.ts';
import * as damage from './damage.ts';
import {
  changeOptions,
  create,
  dropOption,
  restart,
  restartNode,
  reuseName,
  start,
  startWithOptions,
} from './start.ts';
import { crash, killFirstBroker, purge, stop, stopAll, stopWithoutName, suspend } from './stop.ts';
import { changeTopic, changeUser, readLogs, select } from './use.ts';

interface NamedStep {
  readonly name: string;
  /** How often a random sequence tries it. A step that few states allow needs more tries. */
  readonly weight: number;
  readonly step: Step<Setup>;
}

function onInstance(name: string, weight: number, step: Step): NamedStep {
  return {
    name,
    weight,
    async step(run, setup) {
      const instance = run.model.instances.get(setup);
      return instance !== undefined && step(run, instance);
    },
  };
}

export const STEPS: readonly NamedStep[] = [
  { name: 'create', weight: 8, step: create },
  onInstance('start', 5, start),
  onInstance('restart', 3, restart),
  onInstance('restart a node', 2, restartNode),
  onInstance('start with options', 2, startWithOptions),
  onInstance('change options', 3, changeOptions),
  onInstance('drop an option', 4, dropOption),
  onInstance('reuse the name', 6, reuseName),
  onInstance('stop', 4, stop),
  onInstance('stop all', 1, stopAll),
  onInstance('stop without a name', 2, stopWithoutName),
  onInstance('kill', 2, crash),
  onInstance('kill broker 1', 3, killFirstBroker),
  onInstance('suspend', 2, suspend),
  onInstance('purge', 1, purge),
  onInstance('select', 2, select),
  onInstance('change a topic', 5, changeTopic),
  onInstance('change bob', 8, changeUser),
  onInstance('read the logs', 1, readLogs),
  onInstance('clean TMPDIR', 1, damage.cleanTemporaryDirectories),
  onInstance('move the disk', 4, damage.moveDisk),
  onInstance('delete the directory', 2, damage.deleteDirectory),
  onInstance('delete meta.properties', 1, damage.deleteMetaProperties),
  onInstance('damage a cluster file', 3, damage.damageClusterFile),
  onInstance('damage the record', 2, damage.damageRecord),
  onInstance('edit invalidly', 3, damage.editInvalidly),
  onInstance('give an invalid option', 1, damage.giveInvalidOption),
];
