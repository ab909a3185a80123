import type { SettingsReader } from '../../../common/network/settings.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';

/**
 * The configs of one listener: `listener.name.<listener>.<config>` has priority over `<config>`. The values follow dynamic
 * changes.
 */
export function listenerSettings(config: BrokerConfig, listenerName: string): SettingsReader {
  const prefix = `listener.name.${listenerName.toLowerCase()}.`;
  return {
    string: (name) => String(config.value(prefix + name) ?? ''),
    list: (name) => config.list(prefix + name),
  };
}
