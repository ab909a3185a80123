import { join } from 'node:path';
import { nodeFileSystem } from '../../base/file-system.ts';
import { SECURITY_FILE_NAMES } from '../../base/own-files.ts';
import type { BrokerServer } from '../../broker/broker-server.ts';
import type { SecuredBroker } from '../../broker/own-security.ts';
import { isSecured } from '../../security/setup/choice.ts';
import { usersOf } from '../shared/options/security-options.ts';
import type { ToolIo } from '../shared/tool.ts';
import type { ServeOptions } from './properties.ts';

const environmentOf = ({ clock, random }: ToolIo) => ({ fileSystem: nodeFileSystem, clock, random });

/** Prepares `--user`, `--tls` and `--acls`; undefined without them. Throws KafkaError. */
export async function securityOf(
  options: ServeOptions,
  properties: ReadonlyMap<string, string>,
  io: ToolIo,
): Promise<SecuredBroker | undefined> {
  const choice = { users: await usersOf(options, io), tls: options.tls === true, acls: options.acls === true };
  if (!isSecured(choice)) return undefined;
  const { secureBroker } = await import('../../broker/own-security.ts');
  return secureBroker(properties, choice, environmentOf(io), options.allowedHost);
}

/** The warning for a folder that was better protected at an earlier start. */
export async function protectionWarning(broker: BrokerServer, io: ToolIo): Promise<string | undefined> {
  if (!nodeFileSystem.exists(join(broker.node.logDirs[0] ?? '', SECURITY_FILE_NAMES.state))) return undefined;
  const { lostProtection } = await import('../../broker/own-security.ts');
  return lostProtection(broker, environmentOf(io));
}
