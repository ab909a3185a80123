/** The users, ACLs and quotas that a compose file creates. */
import { execFile } from 'node:child_process';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ComposeFile } from '../../cluster/compose/file.ts';
import type { ComposePlan } from '../../cluster/compose/plan.ts';
import type { WantedGrant } from '../../cluster/compose/topics.ts';
import { ottlaCommand } from '../../cluster/ottla-command.ts';
import { launcherServers } from '../../cluster/security.ts';
import { storeUsers } from '../../cluster/users.ts';
import { clientFilesIn } from '../../security/setup/client-settings.ts';
import { addressHere, type ProjectCluster, writeNotes } from './project.ts';

/** Stores the users, then the ACLs and quotas. Returns a text about removed users, and one for each command that failed. */
export async function createGrants(
  { grants, grantors }: ComposePlan,
  file: ComposeFile,
  clusters: readonly ProjectCluster[],
  isCancelled: () => boolean,
): Promise<string[]> {
  const running = clusters.filter(({ cluster }) => cluster.runningIds().length > 0);
  if (running.length === 0)
    return grants.length === 0 ? [] : ['users, ACLs and quotas were not created: no broker runs'];
  const texts: string[] = [];
  for (const found of running) {
    const { cluster } = found;
    const own = grants.filter(
      ({ bootstrapServer }) => (addressHere(bootstrapServer, running) ?? running[0])?.cluster === cluster,
    );
    const removed = await replaceUsers(found, own, grantors, file);
    if (removed.length > 0) texts.push(`users removed, because the file no longer has them: ${removed.join(', ')}`);
    for (const { command } of own) {
      const why = command.length === 0 || isCancelled() ? undefined : await runTool(cluster, command);
      if (why !== undefined) texts.push(`${command.join(' ')} failed: ${why}`);
    }
  }
  return texts;
}

/** Stores the users of the file, and removes those that it had before. Returns the names of the removed ones. */
async function replaceUsers(
  { cluster, notes }: ProjectCluster,
  grants: readonly WantedGrant[],
  grantors: readonly string[],
  { path, services }: ComposeFile,
): Promise<string[]> {
  const before = notes.users ?? [];
  // A service keeps its users when this `up` leaves it out, or when it belongs to another file of the project.
  const kept = before.filter((user) =>
    services.some(({ name }) => name === user.service) ? !grantors.includes(user.service) : user.path !== path,
  );
  const now = [...kept, ...grants.flatMap(({ service, users }) => users.map(({ name }) => ({ name, path, service })))];
  const removed = [...new Set(before.map(({ name }) => name))].filter((name) =>
    now.every((user) => user.name !== name),
  );
  const users = grants.flatMap((grant) => grant.users);
  if (users.length + removed.length === 0 || !(await storeUsers(cluster, users, removed))) return [];
  writeNotes(cluster, { ...notes, users: now });
  return removed;
}

/** Runs a tool as the launcher. Resolves to the reason of a failure. */
function runTool({ spec, layout }: Cluster, command: readonly string[]): Promise<string | undefined> {
  const { program, args } = ottlaCommand();
  const commandConfig = spec.security === undefined ? '' : clientFilesIn(layout.directory).commandConfig;
  const all = [...args, ...command, '--bootstrap-server', launcherServers(spec)];
  const env = { ...process.env, OTTLA_COMMAND_CONFIG: commandConfig };
  return new Promise((resolve) => {
    execFile(program, all, { env, windowsHide: true }, (error, stdout, stderr) =>
      resolve(error === null ? undefined : (stderr + stdout).trim().split('\n')[0]),
    );
  });
}
