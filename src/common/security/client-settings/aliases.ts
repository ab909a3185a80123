/**
 * Normalizes the name and value of each setting: to Kafka's form where Kafka has the setting, else to librdkafka's. The
 * sources are librdkafka's CONFIGURATION.md and rpk's `pkg/config/params.go`.
 */
import { addressList, BOOTSTRAP_PROPERTY_NAMES } from './addresses.ts';
import type { SettingsLayer } from './layers.ts';

export interface Setting {
  readonly layer: SettingsLayer;
  /** The name as the user wrote it. */
  readonly originalName: string;
  readonly name: string;
  readonly value: string;
}

/** Settings that Kafka does not have, each with the Kafka setting that it is folded into. */
export const NON_KAFKA_SETTINGS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'sasl.username': 'sasl.jaas.config',
    'sasl.password': 'sasl.jaas.config',
    'sasl.oauthbearer.method': 'sasl.jaas.config',
    'sasl.oauthbearer.config': 'sasl.jaas.config',
    'sasl.oauthbearer.extensions': 'sasl.jaas.config',
    'enable.sasl.oauthbearer.unsecure.jwt': 'sasl.jaas.config',
    'ssl.ca.location': 'ssl.truststore.location',
    'ssl.ca.pem': 'ssl.truststore.certificates',
    'ssl.certificate.location': 'ssl.keystore.certificate.chain',
    'ssl.certificate.pem': 'ssl.keystore.certificate.chain',
    'ssl.key.location': 'ssl.keystore.key',
    'ssl.key.pem': 'ssl.keystore.key',
    'tls.enabled': 'security.protocol',
    'compression.level': 'compression.type',
  }),
);

const LIBRDKAFKA_NAMES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'metadata.broker.list': 'bootstrap.servers',
    'sasl.mechanisms': 'sasl.mechanism',
    'sasl.oauthbearer.client.id': 'sasl.oauthbearer.client.credentials.client.id',
    'sasl.oauthbearer.client.secret': 'sasl.oauthbearer.client.credentials.client.secret',
    'compression.codec': 'compression.type',
    'request.required.acks': 'acks',
    'message.timeout.ms': 'delivery.timeout.ms',
    'message.max.bytes': 'max.request.size',
    'message.send.max.retries': 'retries',
    'queue.buffering.max.ms': 'linger.ms',
    'queue.buffering.max.kbytes': 'buffer.memory',
    'max.in.flight': 'max.in.flight.requests.per.connection',
    'socket.timeout.ms': 'request.timeout.ms',
    'fetch.wait.max.ms': 'fetch.max.wait.ms',
    'fetch.message.max.bytes': 'max.partition.fetch.bytes',
    'auto.commit.enable': 'enable.auto.commit',
  }),
);

/** librdkafka also takes its settings for topics with `topic.` in front. */
const TOPIC_SETTING =
  /^topic\.(?=(?:request\.required\.)?acks$|(?:request|message|delivery)\.timeout\.ms$|partitioner$|compression\.(?:codec|type|level)$|auto\.(?:offset\.reset|commit\.enable|commit\.interval\.ms)$|enable\.auto\.commit$)/;

/** The names of rpk's `-X`, and the paths of the same settings in its files. */
const RPK_NAMES: ReadonlyMap<string, string> = new Map(
  (
    [
      ['bootstrap.servers', 'brokers', 'brokers'],
      ['sasl.username', 'user', 'sasl.user'],
      ['sasl.password', 'pass', 'sasl.password'],
      ['sasl.mechanism', undefined, 'sasl.mechanism', 'sasl.type'],
      ['tls.enabled', 'tls.enabled', 'tls.enabled'],
      ['ssl.ca.location', 'tls.ca', 'tls.ca_file', 'tls.truststore_file'],
      ['ssl.certificate.location', 'tls.cert', 'tls.cert_file'],
      ['ssl.key.location', 'tls.key', 'tls.key_file'],
      ['enable.ssl.certificate.verification', 'tls.insecure_skip_verify', 'tls.insecure_skip_verify'],
    ] as const
  ).flatMap(([name, short, ...paths]) =>
    [short ?? [], paths.flatMap((path) => [`kafka_api.${path}`, `rpk.kafka_api.${path}`])]
      .flat()
      .map((alias) => [alias, name] as const),
  ),
);

/** The supported property names of librdkafka and rpk. */
export const THIRD_PARTY_NAMES: readonly string[] = [
  ...NON_KAFKA_SETTINGS.keys(),
  ...LIBRDKAFKA_NAMES.keys(),
  ...RPK_NAMES.keys(),
];

export function isRpkName(name: string): boolean {
  return RPK_NAMES.has(name);
}

export function canonicalName(originalName: string): string {
  const name = originalName.replace(TOPIC_SETTING, '');
  return LIBRDKAFKA_NAMES.get(name) ?? RPK_NAMES.get(name) ?? name;
}

/** True for a name that librdkafka has and Kafka's clients do not. */
export function isLibrdkafkaName(name: string): boolean {
  if (RPK_NAMES.has(name)) return false;
  return canonicalName(name) !== name || NON_KAFKA_SETTINGS.has(name) || name === 'enable.ssl.certificate.verification';
}

/** True for a setting of Java's key stores, with which kcat rejects a file. */
export function isJavaStoreName(name: string): boolean {
  return /^ssl\.(?:truststore\.|keystore\.(?:type|key|certificate))/.test(name);
}

const OFFSET_RESETS = { smallest: 'earliest', beginning: 'earliest', largest: 'latest', end: 'latest', error: 'none' };
const ASSIGNORS = {
  range: 'org.apache.kafka.clients.consumer.RangeAssignor',
  roundrobin: 'org.apache.kafka.clients.consumer.RoundRobinAssignor',
  'cooperative-sticky': 'org.apache.kafka.clients.consumer.CooperativeStickyAssignor',
};
const BOOLEANS = { t: 'true', 1: 'true', true: 'true', f: 'false', 0: 'false', false: 'false' };
const INT_MAX = '2147483647';
const BOOLEAN_SETTING = /^enable\.|^tls\.enabled$|^check\.crcs$|^allow\./;
const NUMBER_SETTING =
  /\.(?:ms|bytes)$|^(?:acks|retries|batch\.size|buffer\.memory|max\.request\.size|compression\.level)$|^max\.in\.flight/;
/** librdkafka compares the values of these settings case-insensitively. */
const ENUM_VALUES: Readonly<Record<string, RegExp>> = {
  acks: /^all$/i,
  'auto.offset.reset': /^(?:earliest|latest)$/i,
  'client.dns.lookup': /^(?:use_all_dns_ips|resolve_canonical_bootstrap_servers_only)$/i,
  'compression.type': /^(?:none|gzip|snappy|lz4|zstd|inherit)$/i,
  'isolation.level': /^read_(?:un)?committed$/i,
};

/** A case-insensitive lookup. An unknown value is left as is, so that the client rejects it. */
function mapValue(mapping: Readonly<Record<string, string>>, token: string): string {
  const key = token.trim().toLowerCase();
  return (Object.hasOwn(mapping, key) ? mapping[key] : undefined) ?? token;
}

/** Translates the values that mean nothing to Kafka's clients. */
function resolveValueAliases(name: string, value: string): string {
  if (name === 'auto.offset.reset') return mapValue(OFFSET_RESETS, value);
  if (name === 'ssl.endpoint.identification.algorithm') return mapValue({ none: '' }, value);
  if (name === 'partition.assignment.strategy')
    return value.replaceAll(/[^,]+/g, (token) => mapValue(ASSIGNORS, token));
  return value;
}

/**
 * Reads a number as librdkafka does, with C's `strtol`, or `strtod` for `linger.ms`. Both ignore what follows the
 * number.
 * @returns undefined for a non-numeric string
 */
function parseCNumber(name: string, text: string): { readonly value: string; readonly rest: string } | undefined {
  const decimal = name === 'linger.ms' ? /^\+?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?/i : /^[+-]?\d+/;
  const [digits] = /^0x[\da-f]+/i.exec(text) ?? decimal.exec(text) ?? [];
  return digits === undefined
    ? undefined
    : { value: String(Math.round(Number(digits))), rest: text.slice(digits.length) };
}

/**
 * True for a value that librdkafka accepts and Kafka's clients reject. Not for a unit such as `30s`, which librdkafka
 * misreads as 30 ms.
 */
function isOnlyForLibrdkafka(name: string, value: string): boolean {
  const text = value.trim();
  if (BOOLEAN_SETTING.test(name)) return /^[tf01]$/i.test(text);
  if (Object.hasOwn(ENUM_VALUES, name) && ENUM_VALUES[name]?.test(text)) return text !== text.toLowerCase();
  if (name === 'delivery.timeout.ms' && text === '0') return true;
  if (!NUMBER_SETTING.test(name) || /^[+-]?\d+$/.test(text)) return false;
  return /^(?:\.\d*)?(?: ?ms)?(?:\s*#|$)/.test(parseCNumber(name, text)?.rest ?? 'none');
}

/** Translates the values that Kafka's clients would reject or misread, in a layer that was written for another tool. */
function translateThirdPartyValue(originalName: string, name: string, rawValue: string): string {
  const value = (NUMBER_SETTING.test(name) ? parseCNumber(name, rawValue.trim())?.value : undefined) ?? rawValue;
  const text = value.trim();
  if (Object.hasOwn(ENUM_VALUES, name) && ENUM_VALUES[name]?.test(text)) return text.toLowerCase();
  if (originalName.endsWith('insecure_skip_verify'))
    return mapValue({ true: 'false', false: 'true' }, mapValue(BOOLEANS, text));
  if (BOOLEAN_SETTING.test(name)) return mapValue(BOOLEANS, text);
  if (originalName === 'queue.buffering.max.kbytes' && /^\d+$/.test(text)) return String(Number(text) * 1024);
  switch (name) {
    case 'bootstrap.servers':
      return addressList(text);
    case 'sasl.mechanism':
      return text.toUpperCase();
    case 'delivery.timeout.ms':
      return text === '0' ? INT_MAX : value;
    case 'connections.max.idle.ms':
      return text === '0' ? '-1' : value;
    default:
      return value;
  }
}

/**
 * The normalized settings of a layer (one config source, such as a file or `-X`), in order. Those of a Java client keep
 * their names and values.
 */
export function settingsOf(layer: SettingsLayer): Setting[] {
  // A wrong value stays wrong in a file that only Java reads, and in the options of Kafka's own tools.
  const mayBeForKcat = ![...layer.properties.keys()].some((name) => isJavaStoreName(name) || layer.options?.has(name));
  const isThirdParty = [...layer.properties].some(
    ([name, value]) =>
      isLibrdkafkaName(name) ||
      isRpkName(name) ||
      resolveValueAliases(name, value) !== value ||
      (mayBeForKcat && isOnlyForLibrdkafka(name, value)),
  );
  return [...layer.properties].flatMap(([originalName, rawValue]) => {
    const name = canonicalName(originalName);
    const value = resolveValueAliases(
      name,
      isThirdParty ? translateThirdPartyValue(originalName, name, rawValue) : rawValue,
    );
    // In librdkafka's topic config, `inherit` selects the global codec.
    return isThirdParty && name === 'compression.type' && value === 'inherit'
      ? []
      : [{ layer, originalName, name, value }];
  });
}

/** Chooses between two aliases of a setting in one layer. Kafka's name wins, for backward compatibility. */
export function preferredSetting(earlier: Setting, later: Setting): Setting {
  if (earlier.name !== 'bootstrap.servers') return earlier.originalName === earlier.name ? earlier : later;
  const rank = ({ originalName }: Setting): number => BOOTSTRAP_PROPERTY_NAMES.indexOf(originalName);
  return rank(earlier) < rank(later) ? earlier : later;
}
