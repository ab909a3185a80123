/** Applies the grants of a compose file: the SCRAM users, ACLs and quotas that its services create. */
import { execFile } from 'node:child_process';
import { clientFilesIn } from '../../../common/security/setup/client-settings.ts';
import type { ScramUser } from '../../../common/security/setup/scram-users.ts';
import type { UserChanges } from '../../../common/security/setup/user-changes.ts';
import type { Cluster } from '../../../local/cluster/cluster.ts';
import { ottlaCommand } from '../../../local/cluster/processes/ottla-command.ts';
import { launcherServers } from '../../../local/cluster/security/access.ts';
import { storeUsers } from '../../../local/cluster/security/users.ts';
import type { InitPlan } from '../../../local/compose/planning/plan-init.ts';
import type { DeclaredGrant } from '../../../local/compose/planning/topics.ts';
import type { ComposeFile } from '../../../local/compose/project/file.ts';
import { type ProjectCluster, toHostAddress, writeComposeMetadata } from './project.ts';

/** Stores the users, then the ACLs and quotas. Returns messages about removed users and failed commands. */
export async function applyGrants(
  { grants, grantServices }: InitPlan,
  file: ComposeFile,
  clusters: readonly ProjectCluster[],
  isCancelled: () => boolean,
): Promise<string[]> {
  const running = clusters.filter(({ cluster }) => cluster.runningIds().length > 0);
  if (running.length === 0)
    return grants.length === 0 ? [] : ['users, ACLs and quotas were not created: no broker is running'];
  const messages: string[] = [];
  for (const projectCluster of running) {
    const { cluster } = projectCluster;
    const clusterGrants = grantsOf(cluster, grants, running);
    const removed = await replaceUsers(projectCluster, clusterGrants, grantServices, file);
    if (removed.length > 0) messages.push(`users removed, because the file no longer has them: ${removed.join(', ')}`);
    for (const { command } of clusterGrants) {
      const failure = command.length === 0 || isCancelled() ? undefined : await runTool(cluster, command);
      if (failure !== undefined) messages.push(`${command.join(' ')} failed: ${failure}`);
    }
  }
  return messages;
}

function grantsOf(
  cluster: Cluster,
  grants: readonly DeclaredGrant[],
  clusters: readonly ProjectCluster[],
): DeclaredGrant[] {
  return grants.filter(
    ({ bootstrapServer }) =>
      (toHostAddress(bootstrapServer, clusters) ?? clusters[0])?.cluster.layout.directory === cluster.layout.directory,
  );
}

/**
 * The removed users, and the passwords of the remaining ones. These must take effect before a restarted broker serves
 * its first client.
 */
export function existingUserChanges(
  projectCluster: ProjectCluster,
  { grants, grantServices }: InitPlan,
  file: ComposeFile,
  clusters: readonly ProjectCluster[],
): UserChanges | undefined {
  const existingNames = (projectCluster.metadata.users ?? []).map(({ name }) => name);
  if (existingNames.length === 0) return undefined;
  const { users, removed } = usersOfFile(
    projectCluster,
    grantsOf(projectCluster.cluster, grants, clusters),
    grantServices,
    file,
  );
  return { users: users.filter(({ name }) => existingNames.includes(name)), droppedNames: removed, storedNames: [] };
}

/** Stores the users of the file, and removes those that it had before. Returns the names of the removed ones. */
async function replaceUsers(
  projectCluster: ProjectCluster,
  grants: readonly DeclaredGrant[],
  grantServices: readonly string[],
  file: ComposeFile,
): Promise<string[]> {
  const { users, removed, current } = usersOfFile(projectCluster, grants, grantServices, file);
  if (users.length + removed.length === 0 || !(await storeUsers(projectCluster.cluster, users, removed))) return [];
  writeComposeMetadata(projectCluster.cluster, { ...projectCluster.metadata, users: current });
  return removed;
}

function usersOfFile(
  { metadata }: ProjectCluster,
  grants: readonly DeclaredGrant[],
  grantServices: readonly string[],
  { path, services }: ComposeFile,
): { users: ScramUser[]; removed: string[]; current: NonNullable<ProjectCluster['metadata']['users']> } {
  const previous = metadata.users ?? [];
  // A service keeps its users when this `up` leaves it out or its script fails, or when it belongs to another file of the project.
  const retained = previous.filter((user) =>
    services.some(({ name }) => name === user.service) ? !grantServices.includes(user.service) : user.path !== path,
  );
  const current = [
    ...retained.filter(
      (user) =>
        !grants.some(({ service, users }) => service === user.service && users.some(({ name }) => name === user.name)),
    ),
    ...grants.flatMap(({ service, users }) => users.map(({ name }) => ({ name, path, service }))),
  ];
  const removed = [...new Set(previous.map(({ name }) => name))].filter((name) =>
    current.every((user) => user.name !== name),
  );
  return { users: grants.flatMap((grant) => grant.users), removed, current };
}

/**
 * Runs a Kafka tool as the super user with which ottla manages the cluster. Resolves to the error message if it fails.
 */
function runTool({ spec, layout }: Cluster, command: readonly string[]): Promise<string | undefined> {
  const { program, args } = ottlaCommand();
  const commandConfig = spec.security === undefined ? '' : clientFilesIn(layout.directory).commandConfig;
  const argv = [...args, ...command, '--bootstrap-server', launcherServers(spec)];
  const env = { ...process.env, OTTLA_COMMAND_CONFIG: commandConfig };
  return new Promise((resolve) => {
    execFile(program, argv, { env, windowsHide: true }, (error, stdout, stderr) =>
      resolve(error === null ? undefined : (stderr + stdout).trim().split('\n')[0]),
    );
  });
}
