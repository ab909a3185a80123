/** `--unset`, with which `ottla start` and `restart` drop a remembered variable. */
import { InvalidArgumentError } from 'commander';
import { withoutVariables } from '../../common/configs/env-variables.ts';
import type { LifecycleContext } from '../../instances/context.ts';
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

/** The shell's variables of these names are left out too, or the instance would remember them again. */
export function withUnsetVariables(context: LifecycleContext, { unset }: UnsetFlag): LifecycleContext {
  return unset ? { ...context, env: withoutVariables(context.env, unset), unsetVariables: unset } : context;
}
