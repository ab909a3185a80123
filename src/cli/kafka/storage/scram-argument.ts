import { pbkdf2Sync } from 'node:crypto';
import type { Random } from '../../../common/base/random.ts';
import {
  MIN_ITERATIONS,
  SCRAM_HASHES,
  type ScramHash,
  scramHmac,
  storedKeyOf,
} from '../../../common/security/sasl/scram-keys.ts';
import { terseError } from '../output/failures.ts';

/** A SCRAM credential, as stored in the metadata log. */
export interface BootstrapScramCredential {
  readonly name: string;
  /** Kafka's number of the mechanism: 1 SCRAM-SHA-256, 2 SCRAM-SHA-512. */
  readonly mechanism: number;
  readonly salt: Buffer;
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
  readonly iterations: number;
}

const MECHANISMS: Readonly<Record<string, ScramHash>> = SCRAM_HASHES;
const DEFAULT_ITERATIONS = 4096;
const MAX_ITERATIONS = 16_384;
const SALT_BITS = 130;

/** Generates a salt like Kafka: 130 random bits as letters and digits. */
function randomSalt(random: Random): Buffer {
  const bytes = random.bytes(Math.ceil(SALT_BITS / 8));
  const number = BigInt(`0x${bytes.toString('hex')}`) >> BigInt(bytes.length * 8 - SALT_BITS);
  return Buffer.from(number.toString(36));
}

function decodeBase64(text: string, fieldName: string): Buffer {
  const isBase64 = /^[A-Za-z0-9+/]*={0,2}$/.test(text) && text.replace(/(?<!=)=+$/, '').length % 4 !== 1;
  if (!isBase64) throw terseError(`Failed to decode given ${fieldName}: ${fieldName === 'salt' ? text : '[hidden]'}`);
  return Buffer.from(text, 'base64');
}

function components(text: string): Map<string, string> {
  const parts = new Map<string, string>();
  // At least a name and a password are required, so if there is no comma, PowerShell has replaced it with a space.
  for (const part of text.split(text.includes(',') ? ',' : / (?=(?:name|password|salt|saltedpassword|iterations)=)/)) {
    const at = part.indexOf('=');
    // After a password, this may be the rest of a password with a comma.
    if (at < 0)
      throw terseError(`No equals sign found in SCRAM component: ${parts.has('password') ? '[hidden]' : part}`);
    const value = part.slice(at + 1);
    parts.set(part.slice(0, at), /^".*"$/s.test(value) ? value.slice(1, -1) : value);
  }
  return parts;
}

function take(parts: Map<string, string>, name: string): string | undefined {
  const value = parts.get(name);
  parts.delete(name);
  return value;
}

function iterationsOf(text: string | undefined, mechanismName: string): number {
  if (text !== undefined && !/^[+-]?\d+$/.test(text)) throw terseError(`Failed to parse iterations count: ${text}`);
  const iterations = text === undefined ? DEFAULT_ITERATIONS : Number(text);
  const enumName = mechanismName.replaceAll('-', '_');
  if (iterations < MIN_ITERATIONS) {
    throw terseError(`The 'iterations' value must be >= ${MIN_ITERATIONS} for add-scram using ${enumName}`);
  }
  if (iterations > MAX_ITERATIONS) {
    throw terseError(`The 'iterations' value must be <= ${MAX_ITERATIONS} for add-scram using ${enumName}`);
  }
  return iterations;
}

function split(argument: string): { mechanismName: string; mechanism: ScramHash; settings: string } {
  const text = argument.trim();
  const at = text.indexOf('=');
  if (at < 0) throw terseError(`Failed to find equals sign in SCRAM argument '${text}'`);
  const mechanismName = text.slice(0, at);
  const settings = text.slice(at + 1);
  const mechanism = Object.hasOwn(MECHANISMS, mechanismName) ? MECHANISMS[mechanismName] : undefined;
  if (mechanism === undefined) throw terseError(`The add-scram mechanism ${mechanismName} is not supported.`);
  if (!settings.startsWith('[')) throw terseError('Expected configuration string to start with [');
  if (!settings.endsWith(']')) throw terseError('Expected configuration string to end with ]');
  return { mechanismName, mechanism, settings: settings.slice(1, -1) };
}

/** Reads an `--add-scram` argument: `SCRAM-SHA-256=[name=alice,password=…]`. Throws CommandError with Kafka's text. */
export function parseScramArgument(argument: string, random: Random): BootstrapScramCredential {
  const { mechanismName, mechanism, settings } = split(argument);
  const parts = components(settings);
  const name = take(parts, 'name');
  if (name === undefined) throw terseError("You must supply 'name' to add-scram");
  const saltText = take(parts, 'salt');
  const givenSalt = saltText === undefined ? undefined : decodeBase64(saltText, 'salt');
  const iterationsText = take(parts, 'iterations');
  const password = take(parts, 'password');
  const saltedText = take(parts, 'saltedpassword');
  if (password === undefined && saltedText === undefined) {
    throw terseError("You must supply one of 'password' or 'saltedpassword' to add-scram");
  }
  if (password === undefined && givenSalt === undefined) {
    throw terseError("You must supply 'salt' with 'saltedpassword' to add-scram");
  }
  if (parts.size > 0) throw terseError(`Unknown SCRAM configurations: ${[...parts.keys()].sort().join(', ')}`);
  const iterations = iterationsOf(iterationsText, mechanismName);
  const salt = givenSalt ?? randomSalt(random);
  const salted =
    password === undefined
      ? decodeBase64(saltedText ?? '', 'saltedPassword')
      : pbkdf2Sync(password, salt, iterations, mechanism.sizeBytes, mechanism.algorithm);
  return {
    name,
    mechanism: mechanism.id,
    salt,
    storedKey: storedKeyOf(mechanism, scramHmac(mechanism, salted, 'Client Key')),
    serverKey: scramHmac(mechanism, salted, 'Server Key'),
    iterations,
  };
}
