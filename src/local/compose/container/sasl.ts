/** The SASL settings of a listener, from the properties of a service, its JAAS file and the variables of bitnami's image. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { listOf } from '../../../common/configs/properties.ts';
import {
  jaasConfigText,
  type LoginModule,
  parseJaasFile,
  systemPropertiesIn,
} from '../../../common/security/sasl/jaas.ts';
import { SCRAM_MECHANISMS } from '../../../common/security/setup/node-properties.ts';
import type { ScramUser } from '../../../common/security/setup/scram-users.ts';
import { jaasConfig, type User } from '../../../common/security/setup/security-options.ts';
import type { ClientListener, Container } from './container.ts';
import { usesPlainKafkaPrefix } from './image-variables.ts';
import { candidatePathsOf } from './key-stores.ts';
import { UnsupportedSecurityError } from './mounted-files.ts';

const BITNAMI_MECHANISMS = 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512';
const BITNAMI_JAAS_FILES = ['/opt/bitnami/kafka/config/kafka_jaas.conf', '/opt/bitnami/kafka/conf/kafka_jaas.conf'];
const HANDLER = 'sasl.server.callback.handler.class';
const JWKS_URL = 'sasl.oauthbearer.jwks.endpoint.url';
/** Settings with which a broker authenticates at other brokers. They are dropped, because nodes use ottla's internal listener. */
const CLIENT_SIDE_SASL_PROPERTY =
  /sasl\.(?:login\.|client\.|mechanism|kerberos\.|oauthbearer\.(?:token\.endpoint|jwt\.retriever))/;

export interface SaslSettings {
  /** The properties of the listener, without their prefix. */
  readonly settings: ReadonlyMap<string, string>;
  /** The reason for each mechanism that is skipped. */
  readonly skipReasons: readonly string[];
}

/** Throws UnsupportedSecurityError when no mechanism is usable. */
export function saslSettings(container: Container, listener: ClientListener): SaslSettings {
  const all = new Map([...container.properties, ...container.listenerProperties(listener.name)]);
  const mechanisms = all.get('sasl.enabled.mechanisms') ?? (container.isBitnami ? BITNAMI_MECHANISMS : 'PLAIN');
  const isCommon = (name: string): boolean =>
    /^(?:sasl\.(?:oauthbearer\.|server\.max)|connections\.max\.reauth)/.test(name) &&
    !CLIENT_SIDE_SASL_PROPERTY.test(name);
  const settings = new Map([...all].filter(([name]) => isCommon(name)));
  const enabled: string[] = [];
  const skipReasons: string[] = [];
  for (const mechanism of listOf(mechanisms.toUpperCase())) {
    try {
      const mechanismProperties = mechanismSettings(container, listener, mechanism, all);
      for (const [name, value] of mechanismProperties) settings.set(`${mechanism.toLowerCase()}.${name}`, value);
      enabled.push(mechanism);
    } catch (error) {
      if (!(error instanceof UnsupportedSecurityError)) throw error;
      skipReasons.push(error.message);
    }
  }
  if (enabled.length === 0)
    throw new UnsupportedSecurityError([...new Set(skipReasons)].join(', and ') || 'it has no SASL mechanism');
  return { settings: settings.set('sasl.enabled.mechanisms', enabled.join(',')), skipReasons };
}

function mechanismSettings(
  container: Container,
  listener: ClientListener,
  mechanism: string,
  all: ReadonlyMap<string, string>,
): Map<string, string> {
  if (!/^(?:PLAIN|SCRAM-SHA-(?:256|512)|OAUTHBEARER)$/.test(mechanism))
    throw new UnsupportedSecurityError(`ottla has no ${mechanism}${mechanism === 'GSSAPI' ? ' (Kerberos)' : ''}`);
  const prefix = new RegExp(`^${mechanism.toLowerCase().replaceAll('-', '[-._]')}\\.`);
  const settings = new Map(
    [...all].flatMap(([name, value]) =>
      prefix.test(name) && !CLIENT_SIDE_SASL_PROPERTY.test(name) ? [[name.replace(prefix, ''), value] as const] : [],
    ),
  );
  const handler = settings.get(HANDLER) ?? all.get(HANDLER);
  if (handler !== undefined && !handler.startsWith('org.apache.kafka.common.security.'))
    throw new UnsupportedSecurityError(`${mechanism} is checked by the Java class ${handler}, which ottla cannot load`);
  // Kafka 3 had this class in another package.
  if (settings.has(HANDLER)) settings.set(HANDLER, (handler ?? '').replace('.oauthbearer.secured.', '.oauthbearer.'));
  const [, jwksFile] = /^file:(?:\/\/)?(.*)$/.exec(settings.get(JWKS_URL) ?? all.get(JWKS_URL) ?? '') ?? [];
  if (mechanism === 'OAUTHBEARER' && jwksFile !== undefined)
    settings.set(JWKS_URL, `file:${container.files.locate('key set', jwksFile)}`);
  const config = mechanism.startsWith('SCRAM')
    ? jaasConfig('scram.Scram', [])
    : (settings.get('sasl.jaas.config') ?? jaasConfigOf(container, listener, mechanism, all.get('sasl.jaas.config')));
  return settings.set('sasl.jaas.config', config);
}

function jaasConfigOf(container: Container, listener: ClientListener, mechanism: string, common = ''): string {
  const module = mechanism === 'PLAIN' ? '.PlainLoginModule' : '.OAuthBearerLoginModule';
  const inFile = jaasModules(container, listener);
  const found = inFile?.find(({ className }) => className.endsWith(module));
  if (found !== undefined) return jaasConfigText(found);
  if (common.includes(module) && (mechanism !== 'PLAIN' || common.includes('user_'))) return common;
  const users = mechanism === 'PLAIN' && inFile === undefined ? bitnamiUsers(container) : [];
  if (users.length > 0)
    return jaasConfig(
      'plain.Plain',
      users.map(({ name, password }) => [`user_${name}`, password]),
    );
  throw new UnsupportedSecurityError(`${mechanism} has no JAAS configuration in a variable or a mounted file`);
}

/** The modules of a listener in the JAAS file of a service; undefined when the service has no such file. */
function jaasModules(container: Container, listener: ClientListener): readonly LoginModule[] | undefined {
  const path = container.jaasPath;
  // Some containers write the file in their command.
  const [inlineConfig] = /\bKafkaServer\s*\{.*?\}\s*;/s.exec(container.service.command.join(' ')) ?? [];
  const paths = (path === undefined ? BITNAMI_JAAS_FILES : [path]).flatMap(candidatePathsOf);
  // Bitnami's image generates the file itself at its default path.
  const isNeeded = path !== undefined && !(container.isBitnami && BITNAMI_JAAS_FILES.includes(path));
  const text =
    container.files.read('JAAS file', ...paths) ??
    inlineConfig?.replaceAll('\\"', '"').replaceAll('\\n', '\n') ??
    (isNeeded ? container.files.require('JAAS file', ...paths) : undefined);
  if (text === undefined) return undefined;
  try {
    const { sections } = parseJaasFile(text, path ?? 'kafka_jaas.conf', systemPropertiesIn(container.javaOptions));
    return sections.get(`${listener.name.toLowerCase()}.KafkaServer`) ?? sections.get('KafkaServer') ?? [];
  } catch (error) {
    throw error instanceof KafkaError
      ? container.files.startupError(`its JAAS file cannot be read: ${error.message}`)
      : error;
  }
}

/** The users of bitnami's variables, with the defaults of the image. */
function bitnamiUsers(container: Container): User[] {
  const names = container.variable('KAFKA_CLIENT_USERS') ?? container.variable('KAFKA_CLIENT_USER');
  if (names === undefined && !container.isBitnami) return [];
  const splitList = (text: string): string[] => text.split(/[\s,;]+/).filter((word) => word !== '');
  const passwordList = container.variable('KAFKA_CLIENT_PASSWORDS') ?? container.variable('KAFKA_CLIENT_PASSWORD');
  // The image sets up no users beside a mounted server.properties, and other images have no default password.
  const hasDefault = !container.hasMountedProperties && !usesPlainKafkaPrefix(container.service);
  const passwords = splitList(passwordList ?? (hasDefault ? 'bitnami' : ''));
  if (
    passwordList === undefined &&
    hasDefault &&
    (names !== undefined || 'KAFKA_CLIENT_PASSWORDS' in container.service.environment)
  )
    container.warn("KAFKA_CLIENT_PASSWORDS has no value, so the password is the image's public one: bitnami");
  const withoutPassword = splitList(names ?? '').slice(passwords.length);
  if (withoutPassword.length > 0)
    container.warn(`KAFKA_CLIENT_PASSWORDS has no password for ${withoutPassword.join(', ')}, who cannot authenticate`);
  const users = [
    {
      name: container.variable('KAFKA_INTER_BROKER_USER'),
      password: container.variable('KAFKA_INTER_BROKER_PASSWORD'),
    },
    ...splitList(names ?? 'user').map((name, i) => ({ name, password: passwords[i] })),
  ];
  return users.flatMap(({ name, password }) =>
    name === undefined || password === undefined ? [] : { name, password },
  );
}

/** The users that bitnami's image stores for the SCRAM mechanisms of a broker's listeners. */
export function scramUsersOfImage(container: Container, overrides: Readonly<Record<string, string>>): ScramUser[] {
  const enabled = Object.entries(overrides).flatMap(([name, value]) =>
    name.endsWith('.sasl.enabled.mechanisms') ? listOf(value) : [],
  );
  return SCRAM_MECHANISMS.filter((mechanism) => enabled.includes(mechanism)).flatMap((mechanism) =>
    bitnamiUsers(container).map((user) => ({ ...user, mechanism })),
  );
}
