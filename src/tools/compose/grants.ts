/** The users and ACLs that a compose file creates. */
import { execFile } from 'node:child_process';
import type { Cluster } from '../../cluster/cluster.ts';
import type { WantedGrant } from '../../cluster/compose/topics.ts';
import { ottlaCommand } from '../../cluster/ottla-command.ts';
import { launcherServers } from '../../cluster/security.ts';
import { storeUsers } from '../../cluster/users.ts';
import { clientFilesIn } from '../../security/setup/client-settings.ts';
import { addressHere, type ProjectCluster } from './project.ts';

/** Stores the users, then adds the ACLs. Returns a text for each command that failed. */
export async function createGrants(
  grants: readonly WantedGrant[],
  clusters: readonly ProjectCluster[],
  isCancelled: () => boolean,
): Promise<string[]> {
  const running = clusters.filter(({ cluster }) => cluster.runningIds().length > 0);
  if (running.length === 0) return grants.length === 0 ? [] : ['users and ACLs were not created: no broker runs'];
  const problems: string[] = [];
  for (const { cluster } of running) {
    const own = grants.filter(
      ({ bootstrapServer }) => (addressHere(bootstrapServer, running) ?? running[0])?.cluster === cluster,
    );
    const users = own.flatMap((grant) => grant.users);
    if (users.length > 0) await storeUsers(cluster, users, []);
    for (const { aclArguments } of own) {
      const why = aclArguments.length === 0 || isCancelled() ? undefined : await addAcls(cluster, aclArguments);
      if (why !== undefined) problems.push(`kafka-acls ${aclArguments.join(' ')} failed: ${why}`);
    }
  }
  return problems;
}

/** Runs kafka-acls as the launcher. Resolves to the reason of a failure. */
function addAcls({ spec, layout }: Cluster, aclArguments: readonly string[]): Promise<string | undefined> {
  const { program, args } = ottlaCommand();
  const commandConfig = spec.security === undefined ? '' : clientFilesIn(layout.directory).commandConfig;
  const all = [...args, 'kafka-acls', '--bootstrap-server', launcherServers(spec), ...aclArguments];
  return new Promise((resolve) => {
    execFile(program, all, { env: { ...process.env, OTTLA_COMMAND_CONFIG: commandConfig } }, (error, stdout, stderr) =>
      resolve(error === null ? undefined : (stderr + stdout).trim().split('\n')[0]),
    );
  });
}
