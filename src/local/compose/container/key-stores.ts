/** The TLS settings of a listener, from the properties of a service and from the variables of the usual images. */
import { posix } from 'node:path';
import type { ClientListener, Container } from './container.ts';
import { entriesOf, trimTrailingNewlines } from './image-variables.ts';
import { UnsupportedSecurityError } from './mounted-files.ts';

const SECRETS = '/etc/kafka/secrets';
const BITNAMI_CERTS = ['/bitnami/kafka/config', '/opt/bitnami/kafka/config', '/opt/bitnami/kafka/conf'].map(
  (directory) => `${directory}/certs`,
);

/** The `ssl.*` properties of a listener, with host paths. Throws UnsupportedSecurityError. */
export function tlsSettings(container: Container, listener: ClientListener): Map<string, string> {
  const common = new Map([...bitnamiDefaults(container), ...container.properties, ...secretsOfImage(container)]);
  // For SASL_SSL, Kafka honours `ssl.client.auth` only with the listener prefix.
  if (listener.securityProtocol === 'SASL_SSL') common.delete('ssl.client.auth');
  const clientAuth = container.variable(`KAFKA_TLS_${listener.name}_CLIENT_AUTH`);
  if (clientAuth !== undefined) common.set('ssl.client.auth', clientAuth);
  const settings = new Map(
    [...common, ...container.listenerProperties(listener.name)].filter(
      ([name, value]) => name.startsWith('ssl.') && value.trim() !== '',
    ),
  );
  const hasClientAuth = /^(?:required|requested)$/i.test(settings.get('ssl.client.auth') ?? '');
  // The trust store is needed only for clients here: nodes reach each other on another listener.
  if (!hasClientAuth) for (const name of settings.keys()) if (name.startsWith('ssl.truststore.')) settings.delete(name);
  resolveKeyStore(container, settings);
  if (hasClientAuth) resolveTrustStore(container, listener, settings);
  return settings;
}

/** apache/kafka and Confluent's images name files in /etc/kafka/secrets. */
function secretPath(container: Container, variable: string): string | undefined {
  const name = container.variable(`KAFKA_SSL_${variable}`);
  return name && posix.join(SECRETS, name);
}

/** These images take a password from a file, and then treat it like a variable. */
export function passwordOf(container: Container, store: 'KEY' | 'KEYSTORE' | 'TRUSTSTORE'): string | undefined {
  const path = secretPath(container, `${store}_CREDENTIALS`);
  if (path === undefined) return undefined;
  const text = trimTrailingNewlines(container.files.require('password file', path));
  return entriesOf(container.service, path, 'password', text, (warning) => container.warn(warning)).get('password');
}

/** The `ssl.*` properties that these variables stand for. Only some listeners need the trust store's password, so it is left out. */
export function secretsOfImage(container: Container): [string, string][] {
  const settings = {
    'ssl.keystore.location': secretPath(container, 'KEYSTORE_FILENAME'),
    'ssl.keystore.password': passwordOf(container, 'KEYSTORE'),
    'ssl.key.password': passwordOf(container, 'KEY'),
    'ssl.truststore.location': secretPath(container, 'TRUSTSTORE_FILENAME'),
  };
  return Object.entries(settings).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]]));
}

function bitnamiDefaults(container: Container): [string, string][] {
  if (!container.isBitnami) return [];
  const type = container.variable('KAFKA_TLS_TYPE')?.toUpperCase() ?? 'JKS';
  const password = container.variable('KAFKA_CERTIFICATE_PASSWORD') ?? '';
  const storePassword = type === 'PEM' ? '' : password;
  return Object.entries({
    'ssl.client.auth': container.variable('KAFKA_TLS_CLIENT_AUTH') ?? 'required',
    'ssl.keystore.type': type,
    'ssl.truststore.type': type,
    'ssl.key.password': password,
    'ssl.keystore.password': storePassword,
    'ssl.truststore.password': storePassword,
  });
}

const bitnamiCertPaths = (name: string): string[] => BITNAMI_CERTS.map((directory) => `${directory}/${name}`);

function resolveKeyStore(container: Container, settings: Map<string, string>): void {
  if (settings.has('ssl.keystore.key')) return;
  const location = settings.get('ssl.keystore.location');
  if (location === undefined && !container.isBitnami)
    throw new UnsupportedSecurityError(
      'it has no key store (KAFKA_SSL_KEYSTORE_FILENAME or KAFKA_SSL_KEYSTORE_LOCATION)',
    );
  if (location === undefined && settings.get('ssl.keystore.type') === 'PEM') {
    settings.set('ssl.keystore.key', container.files.require('key', ...bitnamiCertPaths('kafka.keystore.key')));
    settings.set(
      'ssl.keystore.certificate.chain',
      container.files.require('certificate', ...bitnamiCertPaths('kafka.keystore.pem')),
    );
    return;
  }
  const paths = location === undefined ? bitnamiCertPaths('kafka.keystore.jks') : candidatePathsOf(location);
  settings.set('ssl.keystore.location', container.files.locate('key store', ...paths));
}

function resolveTrustStore(container: Container, listener: ClientListener, settings: Map<string, string>): void {
  if (settings.has('ssl.truststore.certificates')) return;
  const hasOwnPassword = container.listenerProperties(listener.name).has('ssl.truststore.password');
  const password = hasOwnPassword ? undefined : passwordOf(container, 'TRUSTSTORE');
  if (password) settings.set('ssl.truststore.password', password);
  const location = settings.get('ssl.truststore.location') ?? container.variable('KAFKA_TLS_TRUSTSTORE_FILE');
  if (location === undefined && !container.isBitnami)
    throw new UnsupportedSecurityError('it requests client certificates, but has no trust store');
  const defaultPaths = bitnamiCertPaths(
    `kafka.truststore.${settings.get('ssl.truststore.type') === 'PEM' ? 'pem' : 'jks'}`,
  );
  settings.set(
    'ssl.truststore.location',
    container.files.locate('trust store', ...(location === undefined ? defaultPaths : candidatePathsOf(location))),
  );
}

/** Bitnami's image copies the files of /bitnami/kafka/config to /opt/bitnami/kafka/config. */
export function candidatePathsOf(path: string): string[] {
  return [path, path.replace(/^\/opt(?=\/bitnami\/)/, '')];
}
