/** The start of a broker whose saved options cannot be recovered. */
import { existsSync } from 'node:fs';
import { hintText } from '../../common/base/text/hint.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import type { LifecycleContext } from '../context.ts';
import { type InstanceError, rejectionError } from '../error.ts';
import { type InstanceNode, isAlive } from '../instance.ts';
import { corruptRecordFiles, recordPath } from '../instance-records.ts';
import { lacksVariables } from '../options/last-start.ts';
import { brokerLogPath } from '../registry.ts';

/**
 * A message when a broker's saved options cannot be recovered. An existing log file shows that it once had an instance
 * record.
 */
export function lostOptionsOf(
  name: string,
  node: InstanceNode | undefined,
  { env }: LifecycleContext,
): string | undefined {
  if (node?.lastStart)
    return lacksVariables(node.lastStart, env)
      ? `the KAFKA_* variables of broker "${name}" were not recorded`
      : undefined;
  const hasLog = existsSync(brokerLogPath(name, undefined, env) ?? '');
  const isLost = node
    ? node.entry || hasLog || existsSync(recordPath(node.directory, env) ?? '')
    : hasLog && corruptRecordFiles(env).length > 0;
  return isLost ? `the options of broker "${name}" were not recorded, or its record is damaged` : undefined;
}

export function lostOptionsError(message: string, name: string, node: InstanceNode | undefined): InstanceError {
  const dataArgs = node?.entry?.isEphemeral ? ['--ephemeral'] : ['--data-dir', node?.dataDirs.join(',') || 'DIR'];
  const command = suggestedCommand('ottla start', [name, '--create', ...dataArgs]);
  const stop =
    node && isAlive(node)
      ? hintText`Stop it${node.entry?.isEphemeral ? ', which deletes its data' : ''}: [[ottla stop ${name}]]. `
      : '';
  return rejectionError(
    message,
    hintText`${stop}Add the options and variables that it had, if any, to: [[${command}]]`,
  );
}
