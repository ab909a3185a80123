/** The only place where `ottla compose` deletes the data of an existing cluster. */
import { groupBy } from '../../../common/base/get-or-insert.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { remainingFilesMessage } from '../../../common/base/system/files/safe-removal.ts';
import { hintText, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import { purgeInstance } from '../../../instances/lifecycle/purge.ts';
import { stopInstance } from '../../../instances/lifecycle/stop.ts';
import { instanceIn } from '../../../instances/registry.ts';
import { type DataLocation, keepsDataIn, storedLocationOf } from '../../../local/compose/container/data-location.ts';
import type { ComposeContext } from './context.ts';
import type { ProjectCluster } from './project.ts';

function locationOf(cluster: ProjectCluster, { file }: ComposeContext): DataLocation {
  // With -p, the file in the working directory may be that of another project.
  const { folder = file?.directory } = cluster.metadata;
  return storedLocationOf(cluster, folder === file?.directory ? file : undefined, nodeFileSystem);
}

/** Why data stays, unless that is what the user expects. */
function reasonFor(location: DataLocation, removesVolumes: boolean): Message {
  const reason = {
    container: undefined,
    'other-mount': 'a broker has a writable mount',
    'maybe-volume': 'ottla cannot tell whether log.dirs is in a volume',
    volume: undefined,
    'maybe-external': 'ottla cannot tell whether log.dirs is in a bind mount or an external volume',
    external: removesVolumes ? 'it belongs to a bind mount or an external volume' : undefined,
  }[location];
  if (reason === undefined) return '';
  const alternative = keepsDataIn(location) === 'always' ? '' : ', use down -v or';
  return hintText`, because ${reason}; to delete it${alternative}: [[ottla cluster purge --data-dir DIR]]`;
}

/** Stops clusters and removes the data that is not in a volume. `message` is the summary. */
export async function removeClusters(
  clusters: readonly ProjectCluster[],
  removesVolumes: boolean,
  context: ComposeContext,
  retainedDataLabel = 'data of volumes',
): Promise<{ message: Message; hasRetainedData: boolean }> {
  const { lifecycle } = context;
  const retained: { directory: string; reason: Message }[] = [];
  const retainedFileNotes: (string | undefined)[] = [];
  for (const cluster of clusters) {
    const { directory } = cluster;
    await stopInstance(instanceIn(directory, lifecycle.env), lifecycle);
    const location = locationOf(cluster, context);
    const keepsData = keepsDataIn(location);
    // Docker never deletes bind mounts and external volumes, not even with `down -v`.
    if (keepsData === 'always' || (keepsData && !removesVolumes)) {
      retained.push({ directory, reason: reasonFor(location, removesVolumes) });
    } else {
      const remainingFiles = await purgeInstance(instanceIn(directory, lifecycle.env), lifecycle, {
        keepsStoredFiles: true,
      });
      retainedFileNotes.push(remainingFilesMessage(directory, [...remainingFiles.values()].flat()));
    }
  }
  const retainedNotes = [...groupBy(retained, ({ reason }) => reason.toString()).values()].map(
    (group) =>
      hintText`${retainedDataLabel} stays in ${group.map(({ directory }) => directory).join(', ')}${group[0]?.reason ?? ''}`,
  );
  const summary = retained.length === clusters.length ? 'stopped' : 'stopped, data removed';
  return {
    message: joinMessages([summary, ...retainedNotes, ...retainedFileNotes], '; '),
    hasRetainedData: retained.length > 0,
  };
}
