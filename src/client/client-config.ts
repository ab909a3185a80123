import type { X509Certificate } from 'node:crypto';
import { configError } from '../common/network/errors.ts';
import { CONNECT_TO_SETTING, parseTunnels, type Tunnel } from '../common/network/tunnels.ts';
import { type ConfigDefinitions, ConfigValues, invalidValueError } from './config-parser.ts';
import { normalizeAddresses } from './connections/bootstrap.ts';
import { THROTTLED_TIMEOUT_SETTING } from './timeout-defaults.ts';

export type ClientKind = 'admin' | 'producer' | 'consumer';
export type SecurityProtocol = 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';

// The order is that of Kafka's error text.
const SECURITY_PROTOCOLS: readonly SecurityProtocol[] = ['SASL_SSL', 'PLAINTEXT', 'SSL', 'SASL_PLAINTEXT'];

/** Settings that all clients have, with Kafka's defaults. */
export const commonDefinitions = {
  'bootstrap.servers': { type: 'list', default: '' },
  'bootstrap.controllers': { type: 'list', default: '' },
  'client.id': { type: 'string', default: '' },
  'client.dns.lookup': {
    type: 'string',
    default: 'use_all_dns_ips',
    oneOf: ['use_all_dns_ips', 'resolve_canonical_bootstrap_servers_only'],
    isIgnored: true,
  },
  'connections.max.idle.ms': { type: 'long', default: '300000' },
  'default.api.timeout.ms': { type: 'int', default: '60000', min: 0 },
  'metadata.cluster.check.enable': { type: 'boolean', default: 'true' },
  'metadata.max.age.ms': { type: 'long', default: '300000', min: 0 },
  'metadata.recovery.strategy': {
    type: 'string',
    default: 'rebootstrap',
  },
  'reconnect.backoff.ms': { type: 'long', default: '50', min: 0 },
  'reconnect.backoff.max.ms': { type: 'long', default: '1000', min: 0 },
  'request.timeout.ms': { type: 'int', default: '30000', min: 0 },
  retries: { type: 'int', default: '2147483647', min: 0 },
  'retry.backoff.ms': { type: 'long', default: '100', min: 0 },
  'retry.backoff.max.ms': { type: 'long', default: '1000', min: 0 },
  'socket.connection.setup.timeout.ms': { type: 'long', default: '10000', min: 0 },
  'socket.connection.setup.timeout.max.ms': { type: 'long', default: '30000', min: 0 },
  'receive.buffer.bytes': { type: 'int', default: '65536', min: -1, isIgnored: true },
  'send.buffer.bytes': { type: 'int', default: '131072', min: -1, isIgnored: true },
  'security.protocol': { type: 'string', default: 'PLAINTEXT', oneOf: SECURITY_PROTOCOLS, ignoreCase: true },
  'sasl.mechanism': { type: 'string', default: 'GSSAPI' },
  'sasl.jaas.config': { type: 'string' },
  'sasl.login.connect.timeout.ms': { type: 'string' },
  'sasl.login.read.timeout.ms': { type: 'string' },
  'sasl.login.refresh.window.factor': { type: 'string' },
  'sasl.login.retry.backoff.ms': { type: 'string' },
  'sasl.login.retry.backoff.max.ms': { type: 'string' },
  'sasl.oauthbearer.client.credentials.client.id': { type: 'string' },
  'sasl.oauthbearer.client.credentials.client.secret': { type: 'string' },
  'sasl.oauthbearer.header.urlencode': { type: 'string' },
  'sasl.oauthbearer.scope': { type: 'string' },
  'sasl.oauthbearer.token.endpoint.url': { type: 'string' },
  'ssl.truststore.location': { type: 'string' },
  'ssl.truststore.type': { type: 'string', default: 'JKS' },
  'ssl.truststore.password': { type: 'string' },
  'ssl.truststore.certificates': { type: 'string' },
  'ssl.keystore.location': { type: 'string' },
  'ssl.keystore.type': { type: 'string', default: 'JKS' },
  'ssl.keystore.password': { type: 'string' },
  'ssl.keystore.key': { type: 'string' },
  'ssl.keystore.certificate.chain': { type: 'string' },
  'ssl.key.password': { type: 'string' },
  'ssl.endpoint.identification.algorithm': { type: 'string', default: 'https' },
  'ssl.enabled.protocols': { type: 'list', default: 'TLSv1.2,TLSv1.3' },
  'ssl.cipher.suites': { type: 'list', default: '' },
  // Kafka has no names for these two settings of librdkafka.
  'enable.ssl.certificate.verification': { type: 'boolean', default: 'true' },
  'ottla.openssl.ciphers': { type: 'string' },
} as const satisfies ConfigDefinitions;

const CLIENT_NAMES = { admin: 'AdminClient', producer: 'Producer', consumer: 'Consumer' } as const;
const CLIENT_ID_PREFIXES = { admin: 'adminclient-', producer: 'producer-', consumer: 'consumer-' } as const;
let clientIdSequence = 0;

/** The checked settings that every client has. Times are in ms. */
export class ClientConfig {
  readonly kind: ClientKind;
  readonly values: ConfigValues;
  readonly clientId: string;
  /** The prefix of each log line of Kafka's clients, for example `[AdminClient clientId=adminclient-1] `. */
  readonly logPrefix: string;
  readonly bootstrapServers: readonly string[];
  /** True when `bootstrapServers` are controllers (KIP-919). */
  readonly usesControllers: boolean;
  readonly tunnels: readonly Tunnel[];
  readonly securityProtocol: SecurityProtocol;
  readonly setupTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly defaultApiTimeoutMs: number;
  /** The time that a call may take, despite a shorter timeout, while brokers throttle the client. */
  readonly throttledTimeoutMs: number;
  /** Negative when idle connections are kept for ever. */
  readonly maxIdleMs: number;
  readonly metadataMaxAgeMs: number;
  readonly retries: number;
  readonly retryBackoffMs: number;
  readonly retryBackoffMaxMs: number;
  readonly reconnectBackoffMs: number;
  readonly reconnectBackoffMaxMs: number;
  /** The certificate of the key store; known after the first TLS handshake. */
  clientCertificate: X509Certificate | undefined;

  /**
   * @param properties Kafka's property names with their values
   * @param definitions the settings that only this kind of client has
   * @throws ClientError with the text of Kafka's ConfigException
   */
  constructor(kind: ClientKind, properties: ReadonlyMap<string, string>, definitions: ConfigDefinitions = {}) {
    const values = new ConfigValues(properties, { ...commonDefinitions, ...definitions });
    this.kind = kind;
    this.values = values;
    const configuredId = values.string('client.id');
    const groupId = properties.get('group.id');
    this.clientId = configuredId === '' ? defaultClientId(kind, groupId) : configuredId;
    const group = kind === 'consumer' ? `, groupId=${groupId ?? 'null'}` : '';
    this.logPrefix = `[${CLIENT_NAMES[kind]} clientId=${this.clientId}${group}] `;
    const controllers = values.list('bootstrap.controllers');
    const servers = values.list('bootstrap.servers');
    if (kind === 'admin') checkAddresses(servers, controllers);
    this.usesControllers = controllers.length > 0;
    this.bootstrapServers = (this.usesControllers ? controllers : servers).flatMap((item) =>
      normalizeAddresses(item).split(','),
    );
    this.tunnels = tunnelsOf(values.string(CONNECT_TO_SETTING));
    const protocol = values.string('security.protocol').toUpperCase();
    this.securityProtocol = SECURITY_PROTOCOLS.find((name) => name === protocol) ?? 'PLAINTEXT';
    this.setupTimeoutMs = values.number('socket.connection.setup.timeout.ms');
    this.requestTimeoutMs = values.number('request.timeout.ms');
    this.defaultApiTimeoutMs = apiTimeoutMs(values);
    this.throttledTimeoutMs = Math.max(this.defaultApiTimeoutMs, values.number(THROTTLED_TIMEOUT_SETTING) || 0);
    // librdkafka's 0 means no limit.
    this.maxIdleMs = values.number('connections.max.idle.ms') || -1;
    this.metadataMaxAgeMs = values.number('metadata.max.age.ms');
    this.retries = values.number('retries');
    this.retryBackoffMs = values.number('retry.backoff.ms');
    this.retryBackoffMaxMs = values.number('retry.backoff.max.ms');
    this.reconnectBackoffMs = values.number('reconnect.backoff.ms');
    this.reconnectBackoffMaxMs = values.number('reconnect.backoff.max.ms');
  }

  get usesClientCertificate(): boolean {
    const hasKey = ['ssl.keystore.location', 'ssl.keystore.key'].some((name) => this.values.isSet(name));
    return hasKey && this.securityProtocol.endsWith('SSL');
  }
}

function tunnelsOf(text: string): Tunnel[] {
  const tunnels = text === '' ? [] : parseTunnels(text);
  if (typeof tunnels === 'string') throw invalidValueError(CONNECT_TO_SETTING, text, tunnels);
  return tunnels;
}

function defaultClientId(kind: ClientKind, groupId: string | undefined): string {
  const middle = kind === 'consumer' && groupId !== undefined ? `${groupId}-` : '';
  return `${CLIENT_ID_PREFIXES[kind]}${middle}${++clientIdSequence}`;
}

function checkAddresses(servers: readonly string[], controllers: readonly string[]): void {
  if (servers.length > 0 && controllers.length > 0) {
    throw configError('You cannot set both bootstrap.servers and bootstrap.controllers', [
      'bootstrap.servers',
      'bootstrap.controllers',
    ]);
  }
  if (servers.length === 0 && controllers.length === 0) {
    throw configError('You must set either bootstrap.servers or bootstrap.controllers', []);
  }
}

// A longer request timeout replaces the default API timeout, but not an explicit one, as in Kafka.
function apiTimeoutMs(values: ConfigValues): number {
  const apiMs = values.number('default.api.timeout.ms');
  const requestMs = values.number('request.timeout.ms');
  if (apiMs >= requestMs) return apiMs;
  if (values.isSet('default.api.timeout.ms')) {
    throw configError(
      `The specified value of default.api.timeout.ms must be no smaller than the value of request.timeout.ms.`,
      ['default.api.timeout.ms', 'request.timeout.ms'],
    );
  }
  return requestMs;
}
