import { nodeFileSystem } from '../../../base/system/files/file-system.ts';
import { INTERNAL_LISTENER } from '../../../cluster/spec/server-properties.ts';
import { prepareSecurity } from '../../../node/security/prepare.ts';
import type { SecuredBroker } from '../../../node/security/secure-broker.ts';
import { usersOf } from '../../shared/options/security-options.ts';
import type { ToolIo } from '../../shared/tool.ts';
import type { ServeOptions } from './properties.ts';

/** Prepares `--user`, `--tls`, `--acls` and their opposites. Throws KafkaError. */
export async function securityOf(
  options: ServeOptions,
  properties: ReadonlyMap<string, string>,
  hasListeners: boolean,
  io: ToolIo,
): Promise<SecuredBroker | undefined> {
  const { users, tls, acls, allowedHost } = options;
  // The file of a cluster's node is the launcher's, which gives the user's consent in options.
  const namesListeners = options.controllersAt === undefined && hasListeners;
  return prepareSecurity(
    properties,
    {
      choice: { users: await usersOf(options, io), tls: tls === true, acls: acls === true },
      waiver: {
        noUsers: users === false,
        noTls: tls === false,
        noAcls: acls === false,
        namesListeners,
        front: 'command',
      },
      otherHosts: allowedHost,
      ownListener: INTERNAL_LISTENER,
    },
    { fileSystem: nodeFileSystem, clock: io.clock, random: io.random },
  );
}
