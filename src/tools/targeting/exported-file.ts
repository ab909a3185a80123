/**
 * Guards against using the credentials of OTTLA_COMMAND_CONFIG for another cluster, because an exported variable may be
 * stale.
 */

import { PROBE_ID } from '../../base/own-clients.ts';
import { KafkaClient } from '../../client/index.ts';
import { addressIn } from '../../security/client-settings/addresses.ts';
import { kafkaSettings } from '../../security/client-settings/kafka-settings.ts';
import type { SettingsLayer } from '../../security/client-settings/layers.ts';
import { isAmong, placesOf } from './local-default.ts';
import type { Place, Target } from './target.ts';

const PATIENCE_MS = 2000;

/** True when a broker on this machine serves a client without TLS and without authentication. */
async function isOpenToAll(addresses: string, { clock }: Place): Promise<boolean> {
  if (!placesOf(addresses).every((place) => place.startsWith('localhost:'))) return false;
  const settings = new Map([
    ['bootstrap.servers', addresses],
    ['client.id', PROBE_ID],
  ]);
  let client: KafkaClient | undefined;
  try {
    client = await KafkaClient.create('admin', settings, { clock });
    await client.fetchMetadata([], clock.nowMs() + PATIENCE_MS);
    return true;
  } catch {
    return false;
  } finally {
    client?.close();
  }
}

/**
 * Returns the file's settings, unless they are for another cluster. The address of the file may be one of several of its cluster, so
 * credentials are only left out where they cannot work.
 */
export async function exportedLayerFor(
  layer: SettingsLayer,
  { bootstrapServers, origin, profile }: Pick<Target, 'bootstrapServers' | 'origin' | 'profile'>,
  io: Place,
): Promise<{ layer?: SettingsLayer; warning?: string }> {
  if (profile !== undefined)
    return { warning: `OTTLA_COMMAND_CONFIG has no effect, because ${profile.description} has its own settings` };
  const own = addressIn(layer.properties);
  if (!own || origin === 'OTTLA_URL' || isAmong(bootstrapServers, own)) return { layer };
  const protocol = kafkaSettings([layer], io.cwd).get('security.protocol') ?? 'PLAINTEXT';
  if (protocol.trim().toUpperCase() === 'PLAINTEXT') return { layer };
  if (await isOpenToAll(bootstrapServers, io)) return {};
  return {
    layer,
    warning: `the credentials in OTTLA_COMMAND_CONFIG are for ${own}, and are now used for ${bootstrapServers}`,
  };
}
