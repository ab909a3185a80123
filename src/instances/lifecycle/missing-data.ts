/** Prepares the start of an instance whose data directory was deleted, renamed or unmounted. */
import { existsSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { dataHome } from '../../common/base/system/files/runtime-directory.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText } from '../../common/base/text/hint.ts';
import { isZooKeeperNode } from '../../instances/classic-clusters.ts';
import type { LifecycleContext } from '../context.ts';
import { rejectionError } from '../error.ts';
import type { LocalInstance } from '../instance.ts';
import { instanceLabel, isEphemeral } from '../instance.ts';

/**
 * Throws InstanceError when the parent of a missing directory is gone too. Its disk is probably not mounted, and an empty instance
 * would take the place of the data.
 */
export function checkParentExists(instance: LocalInstance, { env }: LifecycleContext): void {
  const { name, directory, isMissing } = instance;
  const home = dataHome(env);
  // The directory of a controller that replaces ZooKeeper is inside the user's dataDir, and is deleted with it.
  const isInDataDir = isZooKeeperNode(instance.nodes[0]?.entry);
  const parent = dirname(isInDataDir ? dirname(directory) : directory);
  if (!isMissing || isEphemeral(instance) || existsSync(parent) || (home && directory.startsWith(home + sep))) return;
  const message = `the data directory of ${instanceLabel(instance)} is missing: ${directory}`;
  const hint = hintText`Mount or restore ${parent}, or give its new place with --data-dir. If the data is gone for good, run: [[ottla purge ${name}]]`;
  throw rejectionError(message, hint);
}

/** Tells the user that a start creates new data for a known instance. Another tool may have formatted the directory meanwhile. */
export function reportFreshStart(instance: LocalInstance | undefined, context: LifecycleContext): void {
  if (!instance?.isMissing || isEphemeral(instance) || existsSync(join(instance.directory, 'meta.properties'))) return;
  const { directory } = instance;
  context.report(`the data of ${instanceLabel(instance)} in ${safeLine(directory)} is gone, so it starts empty`);
}
