import { existsSync } from 'node:fs';
import { setVariableLine } from '../../../base/system/shell-word.ts';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { runningNodes } from '../../../instances/running-nodes.ts';
import type { CommandContext } from '../../framework/context.ts';

const LOCAL = /^(?:localhost|127\.0\.0\.1|::1)$/;

function placeOf(address: string): string | undefined {
  const place = parseHostPort(address);
  return place && `${LOCAL.test(place.host) ? 'localhost' : place.host}:${place.port}`;
}

/** The client.properties that ottla has written for a broker, and the address at which it works. */
export interface LocalSettings {
  readonly file: string;
  readonly address: string;
}

function isAmong(address: string, addresses: readonly string[]): boolean {
  const place = placeOf(address);
  return place !== undefined && addresses.some((other) => placeOf(other) === place);
}

/** The settings of the ottla broker or cluster that runs on this machine at one of the addresses. */
export function localSettings(
  addresses: readonly string[],
  { env }: Pick<CommandContext, 'env'>,
): LocalSettings | undefined {
  for (const { bootstrapServers, addresses: all = [], internalAddress, commandConfig: file } of runningNodes(env)) {
    const isThere = [bootstrapServers, ...all].some((address) => isAmong(address, addresses));
    if (isThere && typeof file === 'string' && existsSync(file))
      return { file, address: internalAddress ?? bootstrapServers };
  }
  return undefined;
}

/**
 * The shell line that sets OTTLA_COMMAND_CONFIG for a local broker; undefined when it has no file for these addresses,
 * or the variable already points to it.
 */
export function localExportLine(addresses: readonly string[], io: Pick<CommandContext, 'env'>): string | undefined {
  const local = localSettings(addresses, io);
  if (local === undefined || !isAmong(local.address, addresses) || local.file === io.env['OTTLA_COMMAND_CONFIG'])
    return undefined;
  return setVariableLine('OTTLA_COMMAND_CONFIG', local.file);
}
