/**
 * Guards against using the credentials of OTTLA_COMMAND_CONFIG for another cluster, because an exported variable may be
 * stale.
 */

import { KafkaClient } from '../../client/index.ts';
import { PROBE_ID } from '../../common/base/client-ids.ts';
import { bootstrapServersIn } from '../../common/security/client-settings/addresses.ts';
import { toKafkaSettings } from '../../common/security/client-settings/kafka-settings.ts';
import type { SettingsLayer } from '../../common/security/client-settings/layers.ts';
import type { Target } from '../framework/target-state.ts';
import { canonicalAddresses, sharesAddress } from './local-default.ts';
import type { TargetContext } from './target.ts';

const PROBE_TIMEOUT_MS = 2000;

/** True when a broker on this machine serves a client without TLS and without authentication. */
async function isUnsecuredLocalBroker(addresses: string, { clock }: TargetContext): Promise<boolean> {
  if (!canonicalAddresses(addresses).every((endpoint) => endpoint.startsWith('localhost:'))) return false;
  const settings = new Map([
    ['bootstrap.servers', addresses],
    ['client.id', PROBE_ID],
  ]);
  let client: KafkaClient | undefined;
  try {
    client = await KafkaClient.create('admin', settings, { clock });
    await client.fetchMetadata([], clock.nowMs() + PROBE_TIMEOUT_MS);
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
export async function envConfigLayerFor(
  layer: SettingsLayer,
  { bootstrapServers, origin, profile }: Pick<Target, 'bootstrapServers' | 'origin' | 'profile'>,
  io: TargetContext,
): Promise<{ layer?: SettingsLayer; warning?: string }> {
  if (profile !== undefined)
    return { warning: `OTTLA_COMMAND_CONFIG has no effect, because ${profile.description} has its own settings` };
  const fileAddress = bootstrapServersIn(layer.properties);
  if (!fileAddress || origin === 'OTTLA_URL' || sharesAddress(bootstrapServers, fileAddress)) return { layer };
  const protocol = toKafkaSettings([layer], io.cwd).get('security.protocol') ?? 'PLAINTEXT';
  if (protocol.trim().toUpperCase() === 'PLAINTEXT') return { layer };
  if (await isUnsecuredLocalBroker(bootstrapServers, io)) return {};
  return {
    layer,
    warning: `the credentials in OTTLA_COMMAND_CONFIG are for ${fileAddress}, and are now used for ${bootstrapServers}`,
  };
}
