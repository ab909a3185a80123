/** Shows the files of a container to the interactive shell, as links below its temporary directory. */
import { existsSync, lstatSync, mkdirSync, rmdirSync, symlinkSync, unlinkSync } from 'node:fs';
import { isAbsolute, join, posix } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { ContainerFiles } from '../../../local/compose/container/container-files.ts';
import type { ContainerStore } from '../../../local/compose/container/stored-files.ts';
import { innermostMount, isWithin, type VolumeMount } from '../../../local/compose/document/mounts.ts';

/** Returns a function that removes the links. Files that `root` has already stay. */
export function linkContainerFiles(root: string, mounts: readonly VolumeMount[], store: ContainerStore): () => void {
  const files = new ContainerFiles(mounts, { store });
  const created: string[] = [];
  /** Where the new files of a directory last. */
  const directoryOf = (path: string): string | undefined => {
    const mount = innermostMount(mounts, path);
    if (mount && isAbsolute(mount.source)) return files.find(path)?.host?.path;
    const { directory, target } = store.rootOf(mount);
    const stored = join(directory, path.slice(target.length));
    store.project.create();
    mkdirSync(stored, { recursive: true });
    return stored;
  };
  const link = (path: string): void => {
    const own = join(root, path);
    const entry = files.find(path, false);
    // A link to the whole directory would bypass an inner mount, or a read-only one.
    const isSplit =
      entry?.kind === 'directory' &&
      (existsSync(own) ||
        innermostMount(mounts, path)?.isReadOnly ||
        mounts.some(({ target }) => target !== path && isWithin(target, path)));
    if (!isSplit) {
      const source = entry?.kind === 'directory' ? directoryOf(path) : entry?.host?.path;
      if (source !== undefined) symlinkSync(source, own);
      if (source !== undefined) created.push(own);
      return;
    }
    if (mkdirSync(own, { recursive: true }) !== undefined) created.push(own);
    for (const name of files.list(path)) attempt(() => link(posix.join(path, name)));
  };
  files.provide('/tmp', { kind: 'directory' });
  link('/');
  return () => {
    for (const path of created.reverse())
      attempt(() => (lstatSync(path).isSymbolicLink() ? unlinkSync : rmdirSync)(path));
  };
}
