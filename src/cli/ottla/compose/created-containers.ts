/** The containers that `up` creates and `down` removes: what each keeps of its compose file, and how long its files last. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { homeDirectory } from '../../../common/base/system/files/user-directories.ts';
import type { Store } from '../../../local/compose/container/stored-files.ts';
import {
  mountOf,
  mountsWithTmpfs,
  shortFormProblem,
  type VolumeMount,
  withAbsoluteSource,
} from '../../../local/compose/document/mounts.ts';
import { mapOf } from '../../../local/compose/document/yaml-values.ts';
import type { ComposeFile } from '../../../local/compose/project/file.ts';
import { serviceKindOf } from '../../../local/compose/project/images.ts';
import type { ComposeService } from '../../../local/compose/project/service.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { allNodes, type ComposeContext, requireFile } from './context.ts';
import { environmentAtUp } from './exec-variables.ts';
import { type ProjectCluster, writeComposeMetadata } from './project.ts';
import type { UpOptions } from './start-project.ts';

/** A service as its `up` has read it. This is stored in compose.json. */
export interface CreatedContainer extends Pick<ComposeService, 'image' | 'hostName' | 'workingDirectory'> {
  /** The `content` of a secret or config is only a digest. */
  readonly mounts: readonly VolumeMount[];
  /** That of the service's definition. As in Docker, `up` recreates the container when it changes. */
  readonly digest: string;
}

/** By the name of the service. */
export type Containers = Readonly<Record<string, CreatedContainer>>;

/** The order of keys does not count. */
export function digestOf(value: unknown): string {
  const sorted = (_key: string, each: unknown): unknown =>
    typeof each === 'object' && each !== null && !Array.isArray(each)
      ? Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1))
      : each;
  return createHash('sha256').update(JSON.stringify(value, sorted)).digest('hex');
}

function containerOf(service: ComposeService, { document }: ComposeFile): CreatedContainer {
  const { name, image, hostName, workingDirectory, environment } = service;
  const mounts = mountsWithTmpfs(service).map((mount) =>
    mount.content === undefined ? mount : { ...mount, content: digestOf(mount.content) },
  );
  const definition = mapOf(mapOf(document['services'])[name]);
  // Docker's hash leaves these out too.
  const ignored = { build: 0, pull_policy: 0, scale: 0, depends_on: 0, profiles: 0, env_file: 0, volumes: 0 };
  const digest = digestOf({ ...definition, ...ignored, environment, mounts });
  return { image, ...(hostName && { hostName }), ...(workingDirectory && { workingDirectory }), mounts, digest };
}

/** Every `up` stores all containers in each cluster, except in one that only an earlier release has started. */
export function containersOf(clusters: readonly ProjectCluster[]): Map<string, CreatedContainer> {
  return new Map(clusters.flatMap(({ metadata }) => Object.entries(metadata.containers ?? {})));
}

/** The containers after an `up` of these services. `replaceContainers` removes the files of those that it has recreated. */
export function planContainers(
  context: ComposeContext,
  services: readonly ComposeService[],
  { forceRecreate, recreate, renewAnonVolumes }: UpOptions,
): { containers: Containers; replaceContainers(): void } {
  const { project } = context;
  const file = requireFile(context);
  const clusters = project.clusters();
  const before = containersOf(clusters);
  const brokers = allNodes(clusters).map(({ service }) => service);
  const after = new Map(before);
  const recreated: string[] = [];
  for (const service of file.allServices) {
    const { name } = service;
    const [old, next] = [before.get(name), containerOf(service, file)];
    const isSelected = services.some((each) => each.name === name);
    // `exec` also takes a service that no `up` has named.
    if (old ? isSelected && recreate !== false : isSelected || !brokers.includes(name)) after.set(name, next);
    const isChanged = old
      ? old.digest !== after.get(name)?.digest
      : clusters.length === 0 || !environmentAtUp(service, clusters);
    if (isSelected && (isChanged || forceRecreate || recreate === 'all' || renewAnonVolumes)) recreated.push(name);
  }
  const containers = Object.fromEntries(after);
  const replaceContainers = (): void => {
    const kinds = ['container', 'tmpfs', ...(renewAnonVolumes ? ['anonymous'] : [])];
    project.files.remove(({ kind, name }) => kinds.includes(kind) && recreated.includes(name));
    for (const { cluster, metadata } of project.clusters())
      if (metadata.containers && !isDeepStrictEqual(metadata.containers, containers))
        writeComposeMetadata(cluster, { ...metadata, containers });
  };
  return { containers, replaceContainers };
}

export const isVolume = ({ kind }: Store): boolean => kind === 'volume' || kind === 'external';

/** Removes the files of containers, but not those of named volumes. */
export function removeContainers({ project }: ComposeContext, isRemoved: (service: string) => boolean): void {
  project.files.remove((store) => !isVolume(store) && isRemoved(store.name));
}

/** Removes the files of the volumes that no other container mounts: those of the removed containers, or all in the file. */
export function removeVolumes(
  { project, file }: ComposeContext,
  clusters: readonly ProjectCluster[],
  isRemoved: (service: string) => boolean,
  removesAll: boolean,
): void {
  const inFile = (file?.allServices ?? []).map((service) => [service.name, service] as const);
  const containers = [...new Map<string, Pick<CreatedContainer, 'mounts'>>([...inFile, ...containersOf(clusters)])];
  project.files.remove(({ kind, name }) => {
    const users = containers.flatMap(([service, { mounts }]) =>
      mounts.some(({ source }) => source === name) ? service : [],
    );
    const isDeclared = file === undefined || name in mapOf(file.document['volumes']);
    return kind === 'volume' && isDeclared && users.every(isRemoved) && (removesAll || users.length > 0);
  });
}

/** The mounts of the -v options of `run`. As in Docker, a relative path starts at the working directory. */
export function runVolumesOf(
  options: readonly string[],
  file: ComposeFile | undefined,
  io: CommandContext,
): VolumeMount[] {
  return options.map((option) => {
    const problem = shortFormProblem(option);
    if (problem !== undefined) throw usageError(problem);
    return mountOf(withAbsoluteSource(option, io.cwd, homeDirectory(io.env)), file?.document['volumes']);
  });
}

/** A later mount replaces an earlier one with the same target. */
export function withMounts(mounts: readonly VolumeMount[], added: readonly VolumeMount[]): VolumeMount[] {
  return [...new Map([...mounts, ...added].map((mount) => [mount.target, mount])).values()];
}

/** The file in which the init service of `run` has the mounts of its -v options. */
export function withRunVolumes(
  file: ComposeFile,
  names: readonly string[],
  options: readonly string[],
  io: CommandContext,
): ComposeFile {
  if (options.length === 0) return file;
  const services = file.services.map((service) =>
    names.includes(service.name) && serviceKindOf(service) !== 'broker'
      ? { ...service, mounts: withMounts(mountsWithTmpfs(service), runVolumesOf(options, file, io)), tmpfsPaths: [] }
      : service,
  );
  return { ...file, services };
}
