import { once } from 'node:events';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import { afterEach } from 'vitest';
import type { Logger } from '../../../../src/common/base/logger.ts';
import { systemRandom } from '../../../../src/common/base/random.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import {
  type CertificateOptions,
  type CertifiedKey,
  createCa,
  issueCertificate,
} from '../../../../src/common/security/certificates/certificates.ts';
import type { BrokerServer } from '../../../../src/server/broker/broker-server.ts';
import { KafkaConnection } from '../../../support/raw-client.ts';
import { clusters, type TestNode } from '../cluster-harness.ts';

const common = { nowMs: Date.now(), random: systemRandom };
export const authority = createCa({ ...common, subject: 'CN=Test CA' });
export const otherAuthority = createCa({ ...common, subject: 'CN=Other CA' });

export function certified(subject: string, options: Partial<CertificateOptions> = {}, by = authority): CertifiedKey {
  return issueCertificate(by, { ...common, subject, hosts: ['localhost'], ...options });
}

export const serverKey = certified('CN=server');

/** The configs of stores in PEM. */
export function stores(own: CertifiedKey | undefined, trusted = authority.certificate, prefix = '') {
  const configs = {
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.certificates': trusted,
    ...(own && {
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.key': own.key,
      'ssl.keystore.certificate.chain': own.certificate,
    }),
  };
  return Object.fromEntries(Object.entries(configs).map(([name, value]) => [prefix + name, value]));
}

/** The options of a client that shows a certificate. */
export function showing({ key, certificate }: CertifiedKey): { key: string; cert: string } {
  return { key, cert: certificate };
}

export class Log implements Logger {
  readonly lines: string[] = [];
  readonly info = (line: string): void => void this.lines.push(line);
  readonly warn = this.info;
  readonly error = this.info;

  with(text: string): string[] {
    return this.lines.filter((line) => line.includes(text));
  }
}

/** A node with the listeners PLAINTEXT, for brokers, and SSL. */
export function tlsNode(properties: Record<string, string>, logger: Logger): TestNode {
  const listeners = 'PLAINTEXT://localhost:0,SSL://localhost:0,CONTROLLER://localhost:0';
  return { id: 1, roles: 'broker,controller', properties: { listeners, ...properties }, environment: { logger } };
}

/** Starts nodes and TLS clients, and closes them after each test. */
export function tlsBrokers() {
  const { plan } = clusters();
  const sockets: TLSSocket[] = [];
  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.destroy();
  });
  const start = async (properties: Record<string, string> = {}, storeConfigs = stores(serverKey)) => {
    const log = new Log();
    const planned = await plan([tlsNode({ ...storeConfigs, ...properties }, log)]);
    return { broker: await planned.start(1), log, restart: () => planned.start(1) };
  };
  /** Resolves when the broker has answered a request: only then has it accepted the client's certificate. */
  const connectTls = async (broker: BrokerServer, options: ConnectionOptions = {}, listenerName = 'SSL') => {
    const socket = connect({
      host: 'localhost',
      port: broker.port(listenerName),
      ca: authority.certificate,
      ...options,
    });
    sockets.push(socket);
    await once(socket, 'secureConnect');
    const connection = new KafkaConnection(socket);
    await connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
    const { localPort } = socket;
    const own = [...broker.internals.listeners.connections()].find(({ info }) => info.remotePort === localPort);
    return { connection, socket, user: own?.info.principal.name };
  };
  return { plan, start, connectTls };
}

/** A node that speaks only TLS. Its client listener has the name PLAINTEXT, which the harness of clusters gives it. */
export function secured(id: number, roles: string, properties: Record<string, string>, logger = new Log()): TestNode {
  const common = {
    'listener.security.protocol.map': 'PLAINTEXT:SSL,CONTROLLER:SSL',
    'ssl.client.auth': 'required',
    'broker.session.timeout.ms': '60000',
    'controlled.shutdown.enable': 'false',
  };
  return { id, roles, properties: { ...common, ...properties }, environment: { logger } };
}

/** Sets configs of a broker. Returns the error message, or null. */
export async function alter(connection: KafkaConnection, configs: Record<string, string>, nodeId = 1) {
  const changes = Object.entries(configs).map(([name, value]) => ({ name, value, configOperation: 0 }));
  const { responses } = await connection.send(incrementalAlterConfigsRequest, incrementalAlterConfigsResponse, 1, {
    resources: [{ resourceType: 4, resourceName: String(nodeId), configs: changes }],
  });
  return responses[0]?.errorCode === 0 ? null : responses[0]?.errorMessage;
}
