import { existsSync } from 'node:fs';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { isLocalhost } from '../../../common/base/hosts.ts';
import { setVariableLine } from '../../../common/base/system/shell-word.ts';
import { runningNodes } from '../../../instances/running-nodes.ts';
import type { CommandContext } from '../../framework/context.ts';

function normalizeAddress(address: string): string | undefined {
  const endpoint = parseHostPort(address);
  return endpoint && `${isLocalhost(endpoint.host) ? 'localhost' : endpoint.host}:${endpoint.port}`;
}

/** The client.properties that ottla has written for a broker, and the address at which it works. */
export interface LocalClientConfig {
  readonly file: string;
  readonly address: string;
}

function matchesAnyAddress(address: string, addresses: readonly string[]): boolean {
  const normalized = normalizeAddress(address);
  return normalized !== undefined && addresses.some((other) => normalizeAddress(other) === normalized);
}

/** The client config of the local ottla broker or cluster that listens at one of the addresses. */
export function findLocalClientConfig(
  addresses: readonly string[],
  { env }: Pick<CommandContext, 'env'>,
): LocalClientConfig | undefined {
  for (const { bootstrapServers, addresses: all = [], internalAddress, commandConfig: file } of runningNodes(env)) {
    const matches = [bootstrapServers, ...all].some((address) => matchesAnyAddress(address, addresses));
    if (matches && typeof file === 'string' && existsSync(file))
      return { file, address: internalAddress ?? bootstrapServers };
  }
  return undefined;
}

/**
 * The shell line that sets OTTLA_COMMAND_CONFIG for a local broker; undefined when it has no file for these addresses,
 * or the variable already points to it.
 */
export function commandConfigExportLine(
  addresses: readonly string[],
  io: Pick<CommandContext, 'env'>,
): string | undefined {
  const local = findLocalClientConfig(addresses, io);
  if (
    local === undefined ||
    !matchesAnyAddress(local.address, addresses) ||
    local.file === io.env['OTTLA_COMMAND_CONFIG']
  )
    return undefined;
  return setVariableLine('OTTLA_COMMAND_CONFIG', local.file);
}
