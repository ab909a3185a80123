/** Finds the mounts and the stored files of the container in which `ottla compose exec` or `run` runs its command. */
import { mkdirSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { attempt } from '../../../common/base/errors.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import {
  dataLocationOf,
  isEditedSince,
  legacyKeepsData,
  mostDurable,
} from '../../../local/compose/container/data-location.ts';
import { ContainerStore } from '../../../local/compose/container/stored-files.ts';
import { mountsWithTmpfs, type VolumeMount } from '../../../local/compose/document/mounts.ts';
import type { ComposeService } from '../../../local/compose/project/service.ts';
import { UNNAMED_PLACEHOLDER } from '../../../local/compose/script/gaps.ts';
import { type ComposeContext, nodesOf } from './context.ts';
import { type CreatedContainer, containersOf, digestOf, runVolumesOf, withMounts } from './created-containers.ts';
import type { ShellOptions } from './exec-shell.ts';
import { environmentDigest } from './exec-variables.ts';
import type { ProjectCluster } from './project.ts';

export interface OpenContainer extends Omit<CreatedContainer, 'digest'> {
  readonly store: ContainerStore;
  /** True when the mounts are those of today's file, and `up` has read something else. */
  hasDoubtfulMounts(): Promise<boolean>;
}

/** The text of a secret or config is not stored, so it is unknown unless the file still has it. */
function withContents(mounts: readonly VolumeMount[], service: ComposeService | undefined): VolumeMount[] {
  return mounts.map((mount) => {
    if (mount.content === undefined) return mount;
    const same = service?.mounts.find(({ content }) => content !== undefined && digestOf(content) === mount.content);
    return { ...mount, content: same?.content ?? UNNAMED_PLACEHOLDER };
  });
}

/** True when the state that a release up to 0.8.0 has stored shows other files or variables than today's. */
async function differsFromUp(context: ComposeContext, clusters: readonly ProjectCluster[]): Promise<boolean> {
  const { file } = context;
  if (file === undefined) return false;
  const today = Object.fromEntries(file.allServices.map((service) => [service.name, environmentDigest(service)]));
  const differs = ({ metadata, serviceNames, storedAtMs = Number.POSITIVE_INFINITY }: ProjectCluster): boolean => {
    const { folder = file.directory, environmentDigests = today, keepsData, dataLocation } = metadata;
    const brokers = file.allServices.filter(({ name }) => [...serviceNames.values()].includes(name));
    const location = mostDurable(brokers.map((broker) => dataLocationOf(broker, nodeFileSystem)));
    const hasSameLocation =
      dataLocation === undefined
        ? brokers.some((broker) => legacyKeepsData(broker) === keepsData)
        : dataLocation === location || dataLocation.startsWith('maybe');
    return (
      !hasSameLocation ||
      folder !== file.directory ||
      brokers.length < serviceNames.size ||
      !isDeepStrictEqual(environmentDigests, today) ||
      isEditedSince(file, storedAtMs, nodeFileSystem)
    );
  };
  if (clusters.some(differs)) return true;
  // Up to 0.7.0, the variables show only in the settings of the brokers.
  const hasDigests = clusters.every(({ metadata }) => metadata.environmentDigests);
  return !hasDigests && (await import('./start-project.ts')).hasChanges(context, []);
}

/** The container of `exec` is that of `up`. `run` gets a new one from today's file, which ends with `use`. */
export async function withContainer<T>(
  context: ComposeContext,
  name: string,
  { isNewContainer, volume = [] }: ShellOptions,
  use: (container: OpenContainer) => Promise<T>,
): Promise<T> {
  const { project, file, io } = context;
  // This rejects an unknown service.
  const [node] = nodesOf(context, [name]);
  const service = file?.services.find((each) => each.name === name);
  const created = isNewContainer && service ? undefined : containersOf(project.clusters()).get(name);
  const { image = '', hostName, workingDirectory } = created ?? service ?? {};
  const added = runVolumesOf(volume, file, io);
  for (const { source } of added) if (isAbsolute(source)) attempt(() => mkdirSync(source, { recursive: true }));
  const own = created ? withContents(created.mounts, service) : mountsWithTmpfs(service ?? { mounts: [] });
  const identity = node?.projectCluster.cluster.process(node.id).identity();
  const start = isNewContainer
    ? context.environment.random.bytes(4).toString('hex')
    : identity && digestOf(identity).slice(0, 8);
  const { files } = project;
  // The node may have crashed, or another command may have restarted it.
  if (!isNewContainer) files.remove((store) => store.kind === 'tmpfs' && store.name === name && store.start !== start);
  try {
    return await use({
      image,
      hostName,
      workingDirectory,
      mounts: withMounts(own, added),
      store: new ContainerStore(files, { kind: isNewContainer ? 'run' : 'container', name, start }),
      hasDoubtfulMounts: async () =>
        !created &&
        !isNewContainer &&
        own.some(({ source }) => isAbsolute(source)) &&
        differsFromUp(context, node ? [node.projectCluster] : project.clusters()),
    });
  } finally {
    if (isNewContainer) files.remove((store) => store.kind === 'run' && store.start === start);
  }
}
