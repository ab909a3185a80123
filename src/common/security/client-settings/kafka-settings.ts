import { KafkaError } from '../../base/kafka-error.ts';
import { NON_KAFKA_SETTINGS, type Setting } from './aliases.ts';
import type { SettingsLayer } from './layers.ts';
import { describeSetting, mergeLayers, protocolOf } from './merging.ts';
import { translateSaslSettings } from './sasl-settings.ts';
import { translateTlsSettings } from './tls-files.ts';

type SettingsByName = ReadonlyMap<string, Setting>;

function validateTlsEnabled(settings: SettingsByName): void {
  const enabled = settings.get('tls.enabled');
  if (enabled === undefined) return;
  if (enabled.value !== 'true' && enabled.value !== 'false')
    throw new KafkaError('INVALID_CONFIG', `${describeSetting(enabled)} must be true or false`);
  const protocol = settings.get('security.protocol');
  if (protocol?.layer !== enabled.layer || protocolOf(settings).endsWith('SSL') === (enabled.value === 'true')) return;
  throw new KafkaError('INVALID_CONFIG', `${describeSetting(enabled)} contradicts security.protocol; keep one of them`);
}

/** librdkafka has one level for all codecs. Its -1 and lz4's 0 are the default. */
function compressionLevel(settings: SettingsByName): Record<string, string> {
  const [codec, level] = ['compression.type', 'compression.level'].map((name) => settings.get(name)?.value.trim());
  if (level === undefined || level === '-1' || !/^(?:gzip|lz4|zstd)$/.test(codec ?? '')) return {};
  if (codec === 'lz4' && level === '0') return {};
  return { [`compression.${codec}.level`]: codec === 'gzip' && /^1[0-2]$/.test(level) ? '9' : level };
}

/**
 * librdkafka's `ssl.cipher.suites` is in OpenSSL's notation, such as `HIGH:!aNULL`. Java's names have no such
 * characters.
 */
function openSslCiphers(settings: SettingsByName): Record<string, string | undefined> {
  const suites = settings.get('ssl.cipher.suites')?.value.trim() ?? '';
  if (!/[-:!@+]|^(?:ALL|DEFAULT|HIGH)$/.test(suites)) return {};
  return { 'ssl.cipher.suites': undefined, 'ottla.openssl.ciphers': suites };
}

/**
 * Merges layers of client settings, and gives them Kafka's names. A later layer wins, whichever names the layers use. Unknown names
 * and the settings of a Java client stay as they are. Throws KafkaError INVALID_CONFIG, whose text never has a secret.
 * @param layers the lowest first
 * @param cwd the directory for the relative paths of certificates and keys
 */
export function toKafkaSettings(layers: readonly SettingsLayer[], cwd: string): Map<string, string> {
  const { settings } = mergeLayers(layers);
  validateTlsEnabled(settings);
  const protocol = protocolOf(settings);
  const changes = {
    ...compressionLevel(settings),
    ...(protocol.startsWith('SASL') && translateSaslSettings(settings)),
    ...(protocol.endsWith('SSL') && { ...translateTlsSettings(settings, cwd), ...openSslCiphers(settings) }),
  };
  const result = new Map(
    [...settings].filter(([name]) => !NON_KAFKA_SETTINGS.has(name)).map(([name, { value }]) => [name, value]),
  );
  for (const [name, value] of Object.entries<string | undefined>(changes)) {
    if (value === undefined) result.delete(name);
    else result.set(name, value);
  }
  return result;
}
