/** Turns the certificates and keys of librdkafka and rpk into Kafka's stores. An undefined value removes a setting. */
import { createPrivateKey } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { KafkaError } from '../../base/kafka-error.ts';
import { readTextFile, TextError } from '../../base/text/decode.ts';
import { isRpkName, type Setting } from './aliases.ts';
import { describeSetting } from './merging.ts';

type SettingsByName = ReadonlyMap<string, Setting>;
type Changes = Record<string, string | undefined>;

const MAX_FILE_BYTES = 4 * 1024 * 1024;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

function invalid(setting: Setting, problem: string): KafkaError {
  return new KafkaError('INVALID_CONFIG', `${describeSetting(setting)} ${problem}`);
}

/** The first of some settings that has a value. */
function firstOf(settings: SettingsByName, ...names: string[]): Setting | undefined {
  return names.map((name) => settings.get(name)).find((setting) => setting?.value.trim());
}

function readPem(path: string, cwd: string, rejectsPipes = false): string {
  return readTextFile(path, { cwd, maxBytes: MAX_FILE_BYTES, invalidUtf8: 'latin1', rejectsPipes });
}

/** The certificates of all files in a directory. OpenSSL finds them by links with hashed names, so each is there twice. */
function certificatesInDirectory(directory: string): string {
  const found = readdirSync(directory).flatMap((name) => {
    try {
      return readPem(name, directory, true).match(CERTIFICATE) ?? [];
    } catch (error) {
      if (error instanceof TextError) return [];
      throw error;
    }
  });
  return [...new Set(found)].join('\n');
}

/** The text of a setting that is PEM itself, or that names a file. */
function pemOf(setting: Setting, cwd: string): string {
  const text = setting.value.trim();
  // A line of a file cannot have line breaks.
  if (setting.name.endsWith('.pem')) return text.replaceAll('\\n', '\n');
  if (text.includes('-----BEGIN')) throw invalid(setting, 'must be the path of a file, and not its content');
  try {
    return readPem(text, cwd);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    if (error.problem === 'directory' && setting.name === 'ssl.ca.location')
      return certificatesInDirectory(resolve(cwd, text));
    throw invalid(setting, `cannot be used: ${error.message}`);
  }
}

function certificatesOf(setting: Setting, cwd: string): string {
  const text = pemOf(setting, cwd);
  if (!/-----BEGIN [\w ]*CERTIFICATE-----/.test(text)) throw invalid(setting, 'has no certificate in PEM');
  return text;
}

function trustStore(settings: SettingsByName, cwd: string): Changes {
  const ca = firstOf(settings, 'ssl.ca.pem', 'ssl.ca.location');
  if (ca === undefined) return {};
  const cleared = { 'ssl.truststore.password': undefined, 'ssl.truststore.location': undefined };
  // With `probe`, librdkafka uses the system's CAs, which are trusted without a store.
  if (ca.value.trim() === 'probe') return cleared;
  const certificates = certificatesOf(ca, cwd);
  const path = resolve(cwd, ca.value.trim());
  const isFile = ca.name === 'ssl.ca.location' && statSync(path).isFile();
  const store = isFile ? { 'ssl.truststore.location': path } : { 'ssl.truststore.certificates': certificates };
  return { ...cleared, 'ssl.truststore.type': 'PEM', ...store };
}

/** Returns a key in PKCS #8, the only form that Kafka reads. OpenSSL reads the older forms, too. */
function readPrivateKey(setting: Setting, password: Setting | undefined, cwd: string): string {
  const text = pemOf(setting, cwd);
  if (!text.includes('PRIVATE KEY-----')) throw invalid(setting, 'has no private key in PEM');
  // A properties file joins the lines of a value.
  const key = text.includes('\n')
    ? text
    : text.replaceAll(/(?:(?<!\s)\s+)?(-----(?:BEGIN|END)[^-]+-----)\s*/g, '\n$1\n');
  try {
    const privateKey = createPrivateKey({ key, passphrase: password?.value ?? '' });
    return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  } catch {
    if (!text.includes('ENCRYPTED')) throw invalid(setting, 'has a private key that is damaged');
    if (password === undefined) throw invalid(setting, 'has an encrypted key; set ssl.key.password, too');
    throw invalid(password, `does not open the key of ${setting.originalName}`);
  }
}

function keyStore(settings: SettingsByName, cwd: string): Changes {
  const key = firstOf(settings, 'ssl.key.pem', 'ssl.key.location');
  const certificate = firstOf(settings, 'ssl.certificate.pem', 'ssl.certificate.location');
  const configured = key ?? certificate;
  if (configured === undefined) return {};
  const isRpk = isRpkName(configured.originalName);
  if (key === undefined) throw invalid(configured, `needs its key; set ${isRpk ? 'tls.key' : 'ssl.key.location'}, too`);
  if (certificate === undefined)
    throw invalid(configured, `needs its certificate; set ${isRpk ? 'tls.cert' : 'ssl.certificate.location'}, too`);
  return {
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.key': readPrivateKey(key, settings.get('ssl.key.password'), cwd),
    'ssl.keystore.certificate.chain': certificatesOf(certificate, cwd),
    'ssl.keystore.location': undefined,
    'ssl.keystore.password': undefined,
    'ssl.key.password': undefined,
  };
}

/** Throws KafkaError INVALID_CONFIG. */
export function translateTlsSettings(settings: SettingsByName, cwd: string): Changes {
  return { ...trustStore(settings, cwd), ...keyStore(settings, cwd) };
}
