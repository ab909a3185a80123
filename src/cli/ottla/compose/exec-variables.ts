/** The variables that a command of `ottla compose exec` or `run` would have in its container. */
import { createHash } from 'node:crypto';
import type { ComposeService } from '../../../local/compose/project/service.ts';
import type { ProjectCluster } from './project.ts';

export interface ContainerVariables {
  readonly values: Readonly<Record<string, string>>;
  /** False when the service's own variables are unknown, so that `values` has only those of `-e`. */
  readonly hasServiceVariables: boolean;
}

/** Shows later whether the variables are still those of `up`, without storing their secrets. */
export function environmentDigest({ environment }: ComposeService): string {
  return createHash('sha256')
    .update(JSON.stringify(Object.entries(environment).sort()))
    .digest('hex');
}

/**
 * A container keeps the variables of its `up`. The file yields others after an edit, and in a shell with other values
 * for `${NAME}`. Returns undefined then.
 */
export function environmentAtUp(
  service: ComposeService,
  clusters: readonly ProjectCluster[],
): Readonly<Record<string, string>> | undefined {
  const own = clusters.filter(({ serviceNames }) => [...serviceNames.values()].includes(service.name));
  const digests = (own.length > 0 ? own : clusters).flatMap(
    ({ metadata }) => metadata.environmentDigests?.[service.name] ?? [],
  );
  if (digests.length > 0) return digests.includes(environmentDigest(service)) ? service.environment : undefined;
  // Without a digest, an empty value may come from a variable that only the shell of `up` had.
  return Object.fromEntries(Object.entries(service.environment).filter(([, value]) => value !== ''));
}

/** Applies the `-e` options. As in Docker, a name without a value takes the caller's value, or unsets the variable. */
export function containerVariables(
  environment: Readonly<Record<string, string>> | undefined,
  options: readonly string[],
  env: NodeJS.ProcessEnv,
): ContainerVariables {
  const values = new Map(Object.entries(environment ?? {}));
  for (const option of options) {
    const [, name = '', value = env[name]] = /^([^=]*)(?:=(.*))?$/s.exec(option) ?? [];
    if (value === undefined) values.delete(name);
    else values.set(name, value);
  }
  return { values: Object.fromEntries(values), hasServiceVariables: environment !== undefined };
}
