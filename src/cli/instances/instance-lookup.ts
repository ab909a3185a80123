/** Lists the instances that a lifecycle command needs, and finds the named and the selected one among them. */
import { attempt } from '../../common/base/errors.ts';
import { isStaleInstance, type LocalInstance, withNamedNodes } from '../../instances/instance.ts';
import type { InstanceSelection } from '../../instances/instances.ts';
import { selectedProfile } from '../../instances/profile-directory.ts';
import { syncInstances } from '../../instances/registry.ts';

/** An instance, or a member of one. */
export const findInstance = (name: string | undefined, all: readonly LocalInstance[]): LocalInstance | undefined =>
  withNamedNodes(all).find((instance) => instance.name === name);

/** Selects the named, the selected and the running instances, and two more, which tell whether the user has others. */
export function someInstances(names: readonly string[], env: NodeJS.ProcessEnv): InstanceSelection {
  return { names: [...names, attempt(() => selectedProfile(env))], where: () => true, limit: 2 };
}

/**
 * The instances that a command needs for its choice. There may be thousands, so it reads all only when a name is unknown,
 * or when it has no name and none runs.
 */
export function instancesFor(names: readonly string[], env: NodeJS.ProcessEnv, list = syncInstances): LocalInstance[] {
  const some = list(env, someInstances(names, env));
  const suffices =
    names.length > 0 ? names.every((name) => findInstance(name, some)) : some.some(({ isRunning }) => isRunning);
  return suffices ? some : list(env);
}

/** The instance of OTTLA_PROFILE or `ottla profile use`; undefined for a remote profile. Throws TextError when that is unreadable. */
export function selectedInstance(all: readonly LocalInstance[], env: NodeJS.ProcessEnv): LocalInstance | undefined {
  return findInstance(selectedProfile(env), all);
}

/** The selected instance, unless it is `target` or one of its members. */
export function otherSelectedInstance(
  target: LocalInstance | undefined,
  all: readonly LocalInstance[],
  env: NodeJS.ProcessEnv,
): LocalInstance | undefined {
  const selected = selectedInstance(all, env);
  return withNamedNodes(target ? [target] : []).some(({ name }) => name === selected?.name) ? undefined : selected;
}

/** Those that run, else those that have their data, else all. */
export function likeliestInstances(all: readonly LocalInstance[]): readonly LocalInstance[] {
  if (all.some(({ isRunning }) => isRunning)) return all.filter(({ isRunning }) => isRunning);
  return all.every(isStaleInstance) ? all : all.filter((instance) => !isStaleInstance(instance));
}
