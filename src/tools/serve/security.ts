import { join } from 'node:path';
import { nodeFileSystem } from '../../base/system/file-system.ts';
import { SECURITY_FILE_NAMES } from '../../base/system/own-files.ts';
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

/** Deals with a folder that was protected at an earlier start. Returns the warning when it is less protected now. */
export async function checkProtection(broker: BrokerServer, io: ToolIo): Promise<string | undefined> {
  const [directory = ''] = broker.node.logDirs;
  const { state, server } = SECURITY_FILE_NAMES;
  if (![state, server].some((name) => nodeFileSystem.exists(join(directory, name)))) return undefined;
  const { lostProtection, openClientFiles } = await import('../../broker/own-security.ts');
  openClientFiles(broker, environmentOf(io));
  return lostProtection(broker, environmentOf(io));
}
