/**
 * Merges layers of client settings (one per source, such as a file or `-X`), resolving aliases. It reads no file and
 * rejects nothing, so that warnings can use it, too.
 */

import { isRpkName, preferredSetting, type Setting, settingsOf } from './aliases.ts';
import type { SettingsLayer } from './layers.ts';

const TRUST_STORE = ['ssl.truststore.location', 'ssl.truststore.certificates'];
const KEY_STORE = ['ssl.keystore.location', 'ssl.keystore.key', 'ssl.keystore.certificate.chain'];
const CA_SETTINGS = ['ssl.ca.location', 'ssl.ca.pem'];
const KEY_PAIR = ['ssl.key.location', 'ssl.key.pem', 'ssl.certificate.location', 'ssl.certificate.pem'];

/** Mutually exclusive alternatives. The first wins within a layer, and each overrides the other from a lower layer. */
const ALTERNATIVES: readonly (readonly [readonly string[], readonly string[]])[] = [
  [TRUST_STORE, CA_SETTINGS],
  [KEY_STORE, KEY_PAIR],
  [['ssl.ca.pem'], ['ssl.ca.location']],
  [['ssl.key.pem'], ['ssl.key.location']],
  [['ssl.certificate.pem'], ['ssl.certificate.location']],
];
/** A JAAS line replaces these, but they only change their own part of a lower JAAS line. */
const SASL_CREDENTIAL_SETTINGS = [
  'sasl.username',
  'sasl.password',
  'sasl.oauthbearer.config',
  'sasl.oauthbearer.extensions',
];

export interface MergedSettings {
  /** The effective settings, by canonical name. */
  readonly settings: ReadonlyMap<string, Setting>;
  /** Maps each setting that is overridden within its own layer to the one that overrides it. */
  readonly overridden: ReadonlyMap<Setting, Setting>;
}

function resolveLayer(layer: SettingsLayer, overridden: Map<Setting, Setting>): Map<string, Setting> {
  const layerSettings = new Map<string, Setting>();
  for (const setting of settingsOf(layer)) {
    const earlier = layerSettings.get(setting.name) ?? setting;
    const winner = preferredSetting(earlier, setting);
    if (earlier.value !== setting.value) overridden.set(winner === setting ? earlier : setting, winner);
    layerSettings.set(setting.name, winner);
  }
  const present = (names: readonly string[]): Setting[] => names.flatMap((name) => layerSettings.get(name) ?? []);
  for (const [winners, losers] of [...ALTERNATIVES, [['sasl.jaas.config'], SASL_CREDENTIAL_SETTINGS] as const]) {
    const winner = present(winners).find(({ value }) => value.trim() !== '');
    if (winner === undefined) continue;
    for (const loser of present(losers)) {
      overridden.set(loser, winner);
      layerSettings.delete(loser.name);
    }
  }
  return layerSettings;
}

/** rpk has no `security.protocol`: a user or a password switches SASL on, and each TLS setting switches TLS on. */
function impliedProtocol(
  layerSettings: ReadonlyMap<string, Setting>,
  lower: Setting | undefined,
  hasPassword: boolean,
): Setting | undefined {
  if (layerSettings.has('security.protocol')) return undefined;
  const rpkSettings = [...layerSettings.values()].filter(({ originalName }) => isRpkName(originalName));
  // An application's file may have a `user` of its own, which Kafka's clients ignore.
  const isLoneUser = ({ originalName, layer }: Setting): boolean =>
    originalName === 'user' && layer.isShared && !hasPassword;
  const sasl = rpkSettings.find((setting) => setting.name.startsWith('sasl.') && !isLoneUser(setting));
  const tls = layerSettings.get('tls.enabled') ?? rpkSettings.find(({ originalName }) => originalName.includes('tls.'));
  const cause = tls ?? sasl;
  if (cause === undefined) return undefined;
  const before = lower?.value.trim().toUpperCase() ?? '';
  const hasTls = tls === undefined ? before.endsWith('SSL') : tls.name !== 'tls.enabled' || tls.value !== 'false';
  const hasSasl = sasl !== undefined || before.startsWith('SASL');
  const value = hasSasl ? `SASL_${hasTls ? 'SSL' : 'PLAINTEXT'}` : hasTls ? 'SSL' : 'PLAINTEXT';
  return { ...cause, name: 'security.protocol', value };
}

/** @param layers the lowest first */
export function mergeLayers(layers: readonly SettingsLayer[]): MergedSettings {
  const settings = new Map<string, Setting>();
  const overridden = new Map<Setting, Setting>();
  const hasPassword = layers.flatMap(settingsOf).some(({ name }) => name === 'sasl.password');
  for (const layer of layers) {
    const layerSettings = resolveLayer(layer, overridden);
    const replace = (newer: readonly string[], older: readonly string[]): void => {
      if (newer.some((name) => layerSettings.has(name))) for (const name of older) settings.delete(name);
    };
    if (KEY_PAIR.some((name) => settings.has(name))) replace(KEY_STORE, ['ssl.key.password']);
    for (const [first, second] of ALTERNATIVES) {
      replace(first, second);
      replace(second, first);
    }
    replace(['sasl.jaas.config'], SASL_CREDENTIAL_SETTINGS);
    replace(['security.protocol'], ['tls.enabled']);
    const protocol = impliedProtocol(layerSettings, settings.get('security.protocol'), hasPassword);
    for (const setting of [...layerSettings.values(), protocol ?? []].flat()) settings.set(setting.name, setting);
  }
  return { settings, overridden };
}

/** The security protocol in upper case. */
export function protocolOf(settings: ReadonlyMap<string, Setting>): string {
  return settings.get('security.protocol')?.value.trim().toUpperCase() ?? 'PLAINTEXT';
}

/** Names a setting as the user wrote it, with its source. */
export function describeSetting({ originalName, layer }: Pick<Setting, 'originalName' | 'layer'>): string {
  return layer.origin === '-X'
    ? `${layer.options?.get(originalName) ?? '-X'} ${originalName}`
    : `${originalName} in ${layer.origin}`;
}
