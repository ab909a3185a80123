/** The variables that a command of `ottla compose exec` or `run` would have in its container. */
import { createHash } from 'node:crypto';
import type { ComposeService } from '../../../local/compose/project/service.ts';
import type { ComposeMetadata, ProjectCluster } from './project.ts';

export interface ContainerVariables {
  readonly values: Readonly<Record<string, string>>;
  /** True when the service may set this variable, but to an unknown value. */
  readonly mayLackVariable: (name: string) => boolean;
}

/** Shows later whether the variables are still those of `up`, without storing their secrets. */
export function environmentDigest({ environment }: ComposeService): string {
  return createHash('sha256')
    .update(JSON.stringify(Object.entries(environment).sort()))
    .digest('hex');
}

/** Returns undefined when an error in a file may hide a variable. */
export function environmentNames(service: ComposeService): string[] | undefined {
  return service.hasUnknownVariables || service.isInInvalidLine ? undefined : Object.keys(service.environment);
}

/** A broker has the `up` of its own cluster, and another service that of any. */
function metadataOfUp(service: string, clusters: readonly ProjectCluster[]): ComposeMetadata[] {
  const own = clusters.filter(({ serviceNames }) => [...serviceNames.values()].includes(service));
  return (own.length > 0 ? own : clusters).map(({ metadata }) => metadata);
}

export function environmentNamesAtUp(service: string, clusters: readonly ProjectCluster[]): string[] | undefined {
  const lists = metadataOfUp(service, clusters).map((metadata) => metadata.environmentNames?.[service]);
  return lists.length > 0 && lists.every((names) => names !== undefined) ? lists.flat() : undefined;
}

/**
 * A container keeps the variables of its `up`. The file yields others after an edit, and in a shell with other values
 * for `${NAME}`. Returns undefined then.
 */
export function environmentAtUp(
  service: ComposeService,
  clusters: readonly ProjectCluster[],
): Readonly<Record<string, string>> | undefined {
  const digests = metadataOfUp(service.name, clusters).flatMap(
    (metadata) => metadata.environmentDigests?.[service.name] ?? [],
  );
  if (digests.length > 0) return digests.includes(environmentDigest(service)) ? service.environment : undefined;
  // Without a digest, an empty value may come from a variable that only the shell of `up` had.
  return Object.fromEntries(Object.entries(service.environment).filter(([, value]) => value !== ''));
}

/**
 * Applies the `-e` options. As in Docker, a name without a value takes the caller's value, or unsets the variable.
 * An unknown `environment` may set `possibleNames`, or by default any name.
 */
export function containerVariables(
  environment: Readonly<Record<string, string>> | undefined,
  options: readonly string[],
  env: NodeJS.ProcessEnv,
  possibleNames?: readonly string[],
): ContainerVariables {
  const values = new Map(Object.entries(environment ?? {}));
  for (const option of options) {
    const [, name = '', value = env[name]] = /^([^=]*)(?:=(.*))?$/s.exec(option) ?? [];
    if (value === undefined) values.delete(name);
    else values.set(name, value);
  }
  return {
    values: Object.fromEntries(values),
    mayLackVariable: (name) => environment === undefined && (possibleNames?.includes(name) ?? true),
  };
}
