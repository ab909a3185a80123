/**
 * Merges layers of settings, resolving aliases. It reads no file and rejects nothing, so that warnings can use it, too.
 */
import type { SettingsLayer } from './layers.ts';
import { isRpkName, preferred, type Setting, settingsOf } from './spellings.ts';

const TRUST_STORE = ['ssl.truststore.location', 'ssl.truststore.certificates'];
const KEY_STORE = ['ssl.keystore.location', 'ssl.keystore.key', 'ssl.keystore.certificate.chain'];
const AUTHORITIES = ['ssl.ca.location', 'ssl.ca.pem'];
const KEY_PAIR = ['ssl.key.location', 'ssl.key.pem', 'ssl.certificate.location', 'ssl.certificate.pem'];

/** Mutually exclusive alternatives. The first wins within a layer, and each overrides the other from a lower layer. */
const RIVALS: readonly (readonly [readonly string[], readonly string[]])[] = [
  [TRUST_STORE, AUTHORITIES],
  [KEY_STORE, KEY_PAIR],
  [['ssl.ca.pem'], ['ssl.ca.location']],
  [['ssl.key.pem'], ['ssl.key.location']],
  [['ssl.certificate.pem'], ['ssl.certificate.location']],
];
/** A JAAS line replaces these, but they only change their own part of a lower JAAS line. */
const LOGIN_PARTS = ['sasl.username', 'sasl.password', 'sasl.oauthbearer.config', 'sasl.oauthbearer.extensions'];

export interface MergedSettings {
  /** The effective settings, by canonical name. */
  readonly settings: ReadonlyMap<string, Setting>;
  /** Maps each setting that is overridden within its own layer to the one that overrides it. */
  readonly outvoted: ReadonlyMap<Setting, Setting>;
}

function chosenIn(layer: SettingsLayer, outvoted: Map<Setting, Setting>): Map<string, Setting> {
  const chosen = new Map<string, Setting>();
  for (const setting of settingsOf(layer)) {
    const earlier = chosen.get(setting.name) ?? setting;
    const winner = preferred(earlier, setting);
    if (earlier.value !== setting.value) outvoted.set(winner === setting ? earlier : setting, winner);
    chosen.set(setting.name, winner);
  }
  const present = (names: readonly string[]): Setting[] => names.flatMap((name) => chosen.get(name) ?? []);
  for (const [winners, losers] of [...RIVALS, [['sasl.jaas.config'], LOGIN_PARTS] as const]) {
    const winner = present(winners).find(({ value }) => value.trim() !== '');
    if (winner === undefined) continue;
    for (const loser of present(losers)) {
      outvoted.set(loser, winner);
      chosen.delete(loser.name);
    }
  }
  return chosen;
}

/** rpk has no `security.protocol`: a user or a password switches SASL on, and each TLS setting switches TLS on. */
function impliedProtocol(
  chosen: ReadonlyMap<string, Setting>,
  lower: Setting | undefined,
  hasPassword: boolean,
): Setting | undefined {
  if (chosen.has('security.protocol')) return undefined;
  const ofRpk = [...chosen.values()].filter(({ givenName }) => isRpkName(givenName));
  // An application's file may have a `user` of its own, which Kafka's clients ignore.
  const isLoneUser = ({ givenName, layer }: Setting): boolean => givenName === 'user' && layer.isShared && !hasPassword;
  const login = ofRpk.find((setting) => setting.name.startsWith('sasl.') && !isLoneUser(setting));
  const tls = chosen.get('tls.enabled') ?? ofRpk.find(({ givenName }) => givenName.includes('tls.'));
  const cause = tls ?? login;
  if (cause === undefined) return undefined;
  const before = lower?.value.trim().toUpperCase() ?? '';
  const hasTls = tls === undefined ? before.endsWith('SSL') : tls.name !== 'tls.enabled' || tls.value !== 'false';
  const hasLogin = login !== undefined || before.startsWith('SASL');
  const value = hasLogin ? `SASL_${hasTls ? 'SSL' : 'PLAINTEXT'}` : hasTls ? 'SSL' : 'PLAINTEXT';
  return { ...cause, name: 'security.protocol', value };
}

/** @param layers the lowest first */
export function mergeLayers(layers: readonly SettingsLayer[]): MergedSettings {
  const settings = new Map<string, Setting>();
  const outvoted = new Map<Setting, Setting>();
  const hasPassword = layers.flatMap(settingsOf).some(({ name }) => name === 'sasl.password');
  for (const layer of layers) {
    const chosen = chosenIn(layer, outvoted);
    const replace = (newer: readonly string[], older: readonly string[]): void => {
      if (newer.some((name) => chosen.has(name))) for (const name of older) settings.delete(name);
    };
    if (KEY_PAIR.some((name) => settings.has(name))) replace(KEY_STORE, ['ssl.key.password']);
    for (const [first, second] of RIVALS) {
      replace(first, second);
      replace(second, first);
    }
    replace(['sasl.jaas.config'], LOGIN_PARTS);
    replace(['security.protocol'], ['tls.enabled']);
    const protocol = impliedProtocol(chosen, settings.get('security.protocol'), hasPassword);
    for (const setting of [...chosen.values(), protocol ?? []].flat()) settings.set(setting.name, setting);
  }
  return { settings, outvoted };
}

/** The security protocol in capitals. */
export function protocolOf(settings: ReadonlyMap<string, Setting>): string {
  return settings.get('security.protocol')?.value.trim().toUpperCase() ?? 'PLAINTEXT';
}

/** Names a setting as the user wrote it, with its source. */
export function placeOf({ givenName, layer }: Pick<Setting, 'givenName' | 'layer'>): string {
  return layer.origin === '-X'
    ? `${layer.options?.get(givenName) ?? '-X'} ${givenName}`
    : `${givenName} in ${layer.origin}`;
}
