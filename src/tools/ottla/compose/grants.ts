/** Applies the grants of a compose file: the SCRAM users, ACLs and quotas that its services create. */
import { execFile } from 'node:child_process';
import type { Cluster } from '../../../cluster/cluster.ts';
import type { ComposePlan } from '../../../cluster/compose/planning/plan.ts';
import type { WantedGrant } from '../../../cluster/compose/planning/topics.ts';
import type { ComposeFile } from '../../../cluster/compose/project/file.ts';
import { ottlaCommand } from '../../../cluster/processes/ottla-command.ts';
import { launcherServers } from '../../../cluster/security/access.ts';
import { storeUsers } from '../../../cluster/security/users.ts';
import { clientFilesIn } from '../../../security/setup/client-settings.ts';
import type { ScramUser } from '../../../security/setup/scram-users.ts';
import type { UserChanges } from '../../../security/setup/user-changes.ts';
import { addressHere, type ProjectCluster, writeNotes } from './project.ts';

/** Stores the users, then the ACLs and quotas. Returns messages about removed users and failed commands. */
export async function createGrants(
  { grants, grantors }: ComposePlan,
  file: ComposeFile,
  clusters: readonly ProjectCluster[],
  isCancelled: () => boolean,
): Promise<string[]> {
  const running = clusters.filter(({ cluster }) => cluster.runningIds().length > 0);
  if (running.length === 0)
    return grants.length === 0 ? [] : ['users, ACLs and quotas were not created: no broker is running'];
  const texts: string[] = [];
  for (const found of running) {
    const { cluster } = found;
    const own = grantsOf(cluster, grants, running);
    const removed = await replaceUsers(found, own, grantors, file);
    if (removed.length > 0) texts.push(`users removed, because the file no longer has them: ${removed.join(', ')}`);
    for (const { command } of own) {
      const why = command.length === 0 || isCancelled() ? undefined : await runTool(cluster, command);
      if (why !== undefined) texts.push(`${command.join(' ')} failed: ${why}`);
    }
  }
  return texts;
}

function grantsOf(
  cluster: Cluster,
  grants: readonly WantedGrant[],
  clusters: readonly ProjectCluster[],
): WantedGrant[] {
  return grants.filter(
    ({ bootstrapServer }) =>
      (addressHere(bootstrapServer, clusters) ?? clusters[0])?.cluster.layout.directory === cluster.layout.directory,
  );
}

/**
 * The removed users, and the passwords of the remaining ones. These must take effect before a restarted broker serves
 * its first client.
 */
export function formerUserChanges(
  found: ProjectCluster,
  { grants, grantors }: ComposePlan,
  file: ComposeFile,
  clusters: readonly ProjectCluster[],
): UserChanges | undefined {
  const formerNames = (found.notes.users ?? []).map(({ name }) => name);
  if (formerNames.length === 0) return undefined;
  const { users, removed } = usersOfFile(found, grantsOf(found.cluster, grants, clusters), grantors, file);
  return { users: users.filter(({ name }) => formerNames.includes(name)), droppedNames: removed, storedNames: [] };
}

/** Stores the users of the file, and removes those that it had before. Returns the names of the removed ones. */
async function replaceUsers(
  found: ProjectCluster,
  grants: readonly WantedGrant[],
  grantors: readonly string[],
  file: ComposeFile,
): Promise<string[]> {
  const { users, removed, now } = usersOfFile(found, grants, grantors, file);
  if (users.length + removed.length === 0 || !(await storeUsers(found.cluster, users, removed))) return [];
  writeNotes(found.cluster, { ...found.notes, users: now });
  return removed;
}

function usersOfFile(
  { notes }: ProjectCluster,
  grants: readonly WantedGrant[],
  grantors: readonly string[],
  { path, services }: ComposeFile,
): { users: ScramUser[]; removed: string[]; now: NonNullable<ProjectCluster['notes']['users']> } {
  const before = notes.users ?? [];
  // A service keeps its users when this `up` leaves it out, or when it belongs to another file of the project.
  const kept = before.filter((user) =>
    services.some(({ name }) => name === user.service) ? !grantors.includes(user.service) : user.path !== path,
  );
  const now = [...kept, ...grants.flatMap(({ service, users }) => users.map(({ name }) => ({ name, path, service })))];
  const removed = [...new Set(before.map(({ name }) => name))].filter((name) =>
    now.every((user) => user.name !== name),
  );
  return { users: grants.flatMap((grant) => grant.users), removed, now };
}

/** Runs a tool with the launcher's credentials. Resolves to the error message if it fails. */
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
