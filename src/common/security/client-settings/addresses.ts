/**
 * Finds the bootstrap servers in client properties, and detects misnamed attempts to set them. Every command that
 * connects loads this file, so it avoids large tables.
 */
import { normalizeName, similarName } from '../../base/text/closest.ts';

const COMMON_NAMES = ['bootstrap.servers', 'metadata.broker.list', 'brokers'];
/** The property names of Kafka, librdkafka and rpk. The first one that is set wins. */
export const BOOTSTRAP_PROPERTY_NAMES: readonly string[] = [
  ...COMMON_NAMES,
  'kafka_api.brokers',
  'rpk.kafka_api.brokers',
];

const DEFAULT_PORT = 9092;

/**
 * Adds the default port of librdkafka and rpk to a bare host. A bare number is left as is, so that it is rejected
 * later.
 */
function withPort(address: string): string {
  const isBareHost = /^(?:\w+:\/\/)?(?:\[[^\]]+\]|[\d_%-]*[a-z.][\w.%-]*)$/i.test(address);
  return isBareHost ? `${address}:${DEFAULT_PORT}` : address;
}

/** Normalizes an address list to Kafka's form. librdkafka also accepts whitespace as a separator. */
export function addressList(text: string): string {
  return text
    .split(/[\s,]+/)
    .filter((address) => address !== '')
    .map(withPort)
    .join();
}

/** The bootstrap servers; an empty string when the setting is present but empty. */
export function bootstrapServersIn(properties: ReadonlyMap<string, string>): string | undefined {
  const text = BOOTSTRAP_PROPERTY_NAMES.map((name) => properties.get(name)).find((value) => value !== undefined);
  return text === undefined ? undefined : addressList(text);
}

/** Settings whose value is never the address of a broker, whatever it looks like. */
const UNRELATED_PROPERTY =
  /^(?:ottla|enable|sasl|ssl|tls|topic|log|metrics?|jmx|otel)[._]|regist|proxy|auth|token|pass|secret|user|(?:^|[._-])id$|rack|serializer|class|in\.flight/i;
/** Name suffixes that suggest an address. */
const ADDRESS_SUFFIX =
  /(?:bootstrap|broker|server|host(?:name)?|addr(?:ess(?:es)?)?|endpoint|url|uri|seed|listener|controller|node|cluster|connect(?:ion)?|(?<!re|sup|ex|im|trans)port|kafka|profile|context)s?(?:list|string|config)?$/;
const LOOKS_LIKE_ADDRESS = /(?:^|[\s,"'[/=])(?:[a-z][\w.-]*|\d+(?:\.\d+){3}|\[[\da-f:.]+\]):\d{2,5}(?:$|[\s,"'\]/])/i;
/** Two settings in one value, as in `-X client.id=a,brokers=host:1`. */
const ADDRESS_IN_VALUE = /[\s,;](?:bootstrap\.servers|metadata\.broker\.list|brokers)\s*=/;
const TYPO_CANDIDATES = [...BOOTSTRAP_PROPERTY_NAMES, 'bootstrap', 'broker.list'];

/** Two typos change at most this many characters. */
const MAX_DIFFERENT_CHARS = 4;
const NUMBER_SETTING = /(?:ms|seconds|bytes|size|memory|records|messages|retries|level|count|cnt)$/;

/** True when a name has nearly the same characters as a long known name, in any order. */
function isNearAnagram(normalized: string, known: string): boolean {
  const missing = [...normalizeName(known)];
  if (missing.length < 3 * MAX_DIFFERENT_CHARS) return false;
  let extraCount = 0;
  for (const char of normalized) {
    if (missing.includes(char)) missing.splice(missing.indexOf(char), 1);
    else extraCount++;
  }
  return extraCount + missing.length <= MAX_DIFFERENT_CHARS;
}

function looksLikeBootstrapProperty(name: string, value: string): boolean {
  const normalized = normalizeName(name);
  if (/boo?t?str?ap(?:server|broker|url|host|addr)/.test(normalized) && !normalized.startsWith('ottla')) return true;
  if (BOOTSTRAP_PROPERTY_NAMES.some((known) => isNearAnagram(normalized, known))) return true;
  if (ADDRESS_IN_VALUE.test(value)) return true;
  if (UNRELATED_PROPERTY.test(name)) return false;
  if (ADDRESS_SUFFIX.test(normalized) || normalized === 'b' || similarName(name, TYPO_CANDIDATES) !== undefined)
    return true;
  // A line with only an address is read as a name and a port.
  const isPort = /^\d?909\d(?:,|$)/.test(value) && !NUMBER_SETTING.test(normalized);
  return isPort || LOOKS_LIKE_ADDRESS.test(value) || LOOKS_LIKE_ADDRESS.test(name);
}

/** The name of a setting that has no effect and may be meant as the address of the brokers. */
export function findSuspectedBootstrapProperty(properties: ReadonlyMap<string, string>): string | undefined {
  return [...properties].find(
    ([name, value]) => !BOOTSTRAP_PROPERTY_NAMES.includes(name) && looksLikeBootstrapProperty(name, value),
  )?.[0];
}

/** The name of a setting that is a misspelling of one of {@link BOOTSTRAP_PROPERTY_NAMES}, and so no application's own key. */
export function findMisspelledBootstrapProperty(properties: ReadonlyMap<string, string>): string | undefined {
  return [...properties.keys()].find(
    (name) =>
      !BOOTSTRAP_PROPERTY_NAMES.includes(name) &&
      !UNRELATED_PROPERTY.test(name) &&
      similarName(name, COMMON_NAMES) !== undefined,
  );
}
