/** A secured broker and HTTP requests to it, for tests of the web UI, the schema registry and the doctor. */
import { writeFileSync } from 'node:fs';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { join } from 'node:path';
import { createAcls } from '../../src/client/admin/security/acls.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { KafkaError } from '../../src/common/base/kafka-error.ts';
import { systemRandom } from '../../src/common/base/random.ts';
import { propertiesText } from '../../src/common/configs/properties.ts';
import {
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  type Operation,
  type ResourceType,
} from '../../src/common/protocol/acls.ts';
import {
  type CertificateOptions,
  type CertifiedKey,
  createCa,
  issueCertificate,
} from '../../src/common/security/certificates/certificates.ts';

const certificateDefaults = { nowMs: Date.now(), random: systemRandom };
export const TEST_CA = createCa({ subject: 'CN=authority of tests', ...certificateDefaults });

export function certificateOf(subject: string, options: Partial<CertificateOptions> = {}): CertifiedKey {
  return issueCertificate(TEST_CA, {
    subject,
    hosts: ['localhost', '127.0.0.1'],
    ...certificateDefaults,
    ...options,
  });
}

export const TRUST_STORE = { 'ssl.truststore.type': 'PEM', 'ssl.truststore.certificates': TEST_CA.certificate };

export function keyStore({ key, certificate }: CertifiedKey): Record<string, string> {
  return { 'ssl.keystore.type': 'PEM', 'ssl.keystore.key': key, 'ssl.keystore.certificate.chain': certificate };
}

export const AUTHORIZER = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };
const PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule required';

/** The users `node`, `admin`, `bob` and `eve` of a listener. The password of each is its name with `-secret`. */
export function plainUsers(listenerName: string): Record<string, string> {
  const users = ['node', 'admin', 'bob', 'eve'].map((name) => `user_${name}="${name}-secret"`).join(' ');
  return {
    [`listener.name.${listenerName.toLowerCase()}.plain.sasl.jaas.config`]: `${PLAIN_MODULE} username="node" password="node-secret" ${users};`,
  };
}

/** The settings of a client that authenticates with SASL/PLAIN. */
export function saslSettingsOf(
  user: string,
  protocol = 'SASL_SSL',
  password = `${user}-secret`,
): Record<string, string> {
  const jaas = `${PLAIN_MODULE} username="${user}" password="${password}";`;
  return { 'security.protocol': protocol, 'sasl.mechanism': 'PLAIN', 'sasl.jaas.config': jaas, ...TRUST_STORE };
}

/** A broker whose only client listener has TLS, SASL and ACLs. `node` and `admin` are super users. */
export const SECURED = {
  listeners: 'CLIENTS://localhost:0',
  'listener.security.protocol.map': 'CLIENTS:SASL_SSL,CONTROLLER:PLAINTEXT',
  'inter.broker.listener.name': 'CLIENTS',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'super.users': 'User:node;User:admin',
  ...plainUsers('CLIENTS'),
  ...keyStore(certificateOf('CN=broker')),
  ...TRUST_STORE,
  ...AUTHORIZER,
};

export function clientOf(bootstrapServers: string, settings: Record<string, string>): Promise<KafkaClient> {
  return KafkaClient.create('admin', new Map(Object.entries({ ...settings, 'bootstrap.servers': bootstrapServers })));
}

/** Writes client settings into a file for `--command-config`. */
export function settingsFile(directory: string, settings: Record<string, string>): string {
  const path = join(directory, `${systemRandom.bytes(6).toString('hex')}.properties`);
  writeFileSync(path, propertiesText(settings));
  return path;
}

export async function allow(
  admin: KafkaClient,
  user: string,
  operation: Operation,
  type: ResourceType,
  resourceName: string,
) {
  const acl = {
    resourceType: AclResource[type],
    resourceName,
    patternType: AclPattern.LITERAL,
    principal: `User:${user}`,
    host: '*',
    operation: AclOperation[operation],
    permissionType: AclPermission.ALLOW,
  };
  const [result] = await createAcls(admin, [acl]);
  if (result instanceof KafkaError) throw result;
}

export interface HttpOptions {
  readonly method?: string;
  /** A user of {@link plainUsers}, or `name:password`. */
  readonly user?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  readonly json?: object;
  /** A body that is sent as it is. */
  readonly body?: string | Buffer;
  readonly certificate?: CertifiedKey;
  /** The CA to trust; default: {@link TEST_CA}. */
  readonly ca?: string | undefined;
}

/** Resolves when the head of the response has arrived. */
export function open(
  url: string,
  { method = 'GET', user, headers = {}, json, body, certificate, ca }: HttpOptions = {},
) {
  const auth = user === undefined ? null : user.includes(':') ? user : `${user}:${user}-secret`;
  const tls = {
    ca: ca ?? TEST_CA.certificate,
    servername: 'localhost',
    cert: certificate?.certificate,
    key: certificate?.key,
  };
  const send = url.startsWith('https') ? httpsRequest : httpRequest;
  return new Promise<IncomingMessage>((resolve, reject) => {
    send(url, { method, auth, headers, agent: false, ...tls }, resolve)
      .on('error', reject)
      .end(body ?? (json && JSON.stringify(json)));
  });
}

export async function http(url: string, options?: HttpOptions) {
  const response = await open(url, options);
  const text = Buffer.concat(await response.toArray()).toString();
  return { status: response.statusCode, headers: response.headers, text };
}
