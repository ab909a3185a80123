/** `--unset`, with which `ottla start` and `restart` drop a remembered variable. */
import { InvalidArgumentError } from 'commander';
import { safeLine } from '../../common/base/text/escape.ts';
import { withoutVariables } from '../../common/configs/env-variables.ts';
import type { LifecycleContext } from '../../instances/context.ts';
import { clustersOf, type LocalInstance } from '../../instances/instance.ts';
import { option } from '../framework/options/option.ts';

export interface UnsetFlag {
  readonly unset?: readonly string[] | undefined;
}

function collectVariable(name: string, previous: readonly string[] = []): string[] {
  if (!/^KAFKA_[^=]+$/.test(name))
    throw new InvalidArgumentError('Expected the name of a variable, such as KAFKA_LOG_RETENTION_MS.');
  return [...previous, name];
}

export const unsetOption = () =>
  option('--unset <variable>', 'Drop a KAFKA_* variable that the instance remembers; repeatable', collectVariable);

/** A misspelt name would leave the variable in place. */
export function warnOfUnknownVariables(
  instance: LocalInstance,
  { unset = [] }: UnsetFlag,
  context: LifecycleContext,
): void {
  const remembered = [
    ...instance.nodes.map(({ lastStart }) => lastStart?.environment),
    ...clustersOf(instance).map(({ spec }) => spec?.variables),
    context.env,
  ];
  for (const name of unset)
    if (remembered.every((variables) => variables?.[name] === undefined))
      context.warn(safeLine(`${instance.name} does not remember ${name}`));
}

/** The shell's variables of these names are left out too, or the instance would remember them again. */
export function withUnsetVariables(context: LifecycleContext, { unset }: UnsetFlag): LifecycleContext {
  return unset ? { ...context, env: withoutVariables(context.env, unset), unsetVariables: unset } : context;
}
