import { type CommandPrefix, commandLine } from '../../admin/inspect/format.ts';
import { isLoopback } from '../../common/base/hosts.ts';
import type { AccessRule } from '../../http/mount.ts';

/** The web UI runs with the broker's own privileges, so it is limited to super users. No ACL grants access. */
export function webUiAccess(commandPrefix: CommandPrefix, bootstrapServers: string): AccessRule {
  // The prefix has a super user's command config and, in a compose project, a listener that does not accept other
  // users.
  const options = commandPrefix.options?.length ? ['--command-config', 'YOUR.properties'] : [];
  const ui = commandLine({ ...commandPrefix, bootstrapServers, options }, 'ui');
  return {
    // A local `ottla doctor` must reach a broker that listens on all interfaces, whose clients have the most problems.
    isRestricted: ({ path }, { remoteAddress }) => !(path.startsWith('/_/doctor') && isLoopback(remoteAddress)),
    denialOf: (_, user) => ({
      text: `${user.name} may not use the web UI. It shows all topics, records and clients, so it is limited to super.users. Log in as one of them (a private browser window asks again), or see what your user may access, with your own client settings: ${ui}`,
      request: 'the page',
      missing: [],
    }),
  };
}
