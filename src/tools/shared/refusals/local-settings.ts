import { existsSync } from 'node:fs';
import { parseHostPort } from '../../../client/bootstrap.ts';
import { runningNodes } from '../admin/running-nodes.ts';
import type { ToolIo } from '../tool.ts';

const LOCAL = /^(?:localhost|127\.0\.0\.1|::1)$/;

export function shellWord(text: string): string {
  return /^[\w.:@=,/+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

function placeOf(address: string): string | undefined {
  const place = parseHostPort(address);
  return place && `${LOCAL.test(place.host) ? 'localhost' : place.host}:${place.port}`;
}

/** The client.properties of the ottla broker or cluster that runs on this machine at one of the addresses. */
export function localSettingsFile(addresses: readonly string[], { env }: Pick<ToolIo, 'env'>): string | undefined {
  const places = addresses.flatMap((address) => placeOf(address) ?? []);
  return runningNodes(env)
    .filter(({ bootstrapServers }) => places.includes(placeOf(bootstrapServers) ?? ''))
    .map(({ commandConfig }) => commandConfig)
    .find((file) => typeof file === 'string' && existsSync(file));
}

/** The line that lets tools in at a local broker; undefined when there is no such broker, or the line was run already. */
export function localExportLine(addresses: readonly string[], io: Pick<ToolIo, 'env'>): string | undefined {
  const file = localSettingsFile(addresses, io);
  if (file === undefined || file === io.env['OTTLA_COMMAND_CONFIG']) return undefined;
  return `export OTTLA_COMMAND_CONFIG=${shellWord(file)}`;
}
