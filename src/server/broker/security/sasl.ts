/** Reads the SASL configs of a node: the mechanisms that its listeners accept, and its credentials for other nodes. */

import { configError } from '../../../common/base/kafka-error.ts';
import { tagErrorsWithSettings, withOrigins } from '../../../common/base/setting-origins.ts';
import { readConfig } from '../../../common/configs/config-definition.ts';
import { BROKER_TABLE } from '../../../common/configs/config-tables.ts';
import { readJaasFile } from '../../../common/network/sasl/jaas-file.ts';
import type { SettingsReader } from '../../../common/network/settings.ts';
import {
  clientModule,
  jaasConfigText,
  type LoginModule,
  missingSectionText,
  OAUTH_BEARER_MODULE,
  PLAIN_MODULE,
  parseJaasConfig,
  SCRAM_MODULE,
} from '../../../common/security/sasl/jaas.ts';
import { MECHANISMS, type MechanismName, type SaslServerMechanism } from '../../../common/security/sasl/mechanism.ts';
import { oauthBearerMechanism } from '../../../common/security/sasl/oauth-bearer.ts';
import { outdatedJaasPasswordCheck, plainMechanism, plainUsers } from '../../../common/security/sasl/plain.ts';
import { ScramMechanism, type ScramUsers } from '../../../common/security/sasl/scram.ts';
import type { EnabledMechanism } from '../../../common/security/sasl/server-authenticator.ts';
import { unsecuredToken, unsecuredValidator } from '../../../common/security/sasl/unsecured-tokens.ts';
import { listenerSettings } from '../config/listener-settings.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { ListenerSasl } from '../listeners/listener-sasl.ts';

export interface SaslContext
  extends PickNodeContext<'origins' | 'node' | 'config' | 'clock' | 'random' | 'logger' | 'leniencies'> {
  readonly javaOptions: string | undefined;
  readonly users: () => ScramUsers;
}

export interface NodeSasl {
  /** The settings of each SASL listener, by name. */
  readonly byListener: ReadonlyMap<string, ListenerSasl>;
  /** The SASL client settings for connections to other brokers; undefined when those do not use SASL. */
  readonly interBrokerSettings: SettingsReader | undefined;
  readonly controllerSettings: SettingsReader | undefined;
}

const SECURITY_PACKAGE = 'org.apache.kafka.common.security';
const SIGNED_TOKEN_HANDLER = `${SECURITY_PACKAGE}.oauthbearer.OAuthBearerValidatorCallbackHandler`;
const SERVER_HANDLER = 'sasl.server.callback.handler.class';
const SERVER_SECTION = 'KafkaServer';

/** Kafka's built-in classes that ottla reimplements, by the config that can name them. */
const KNOWN_CLASSES: Readonly<Record<string, RegExp>> = {
  [SERVER_HANDLER]: /\.(?:PlainServer|ScramServer|OAuthBearer(?:Unsecured)?Validator)CallbackHandler$/,
  'sasl.login.callback.handler.class': /\.OAuthBearer(?:Unsecured)?LoginCallbackHandler$/,
  'sasl.client.callback.handler.class': /SaslClientCallbackHandler$/,
  'sasl.login.class': /\.(?:Default|OAuthBearerRefreshing)Login$/,
  'sasl.oauthbearer.jwt.retriever.class': /\.(?:Default|File|ClientCredentials)JwtRetriever$/,
  'sasl.oauthbearer.jwt.validator.class': /\.(?:Default|Broker)JwtValidator$/,
};

/** Kafka lists the mechanisms in the order of a Java HashSet. These are their buckets. */
const HASH_SET_BUCKETS: Readonly<Record<MechanismName, number>> = {
  PLAIN: 0,
  'SCRAM-SHA-512': 0,
  'SCRAM-SHA-256': 6,
  OAUTHBEARER: 8,
};

/**
 * Reads all SASL configs, and the keys of identity providers. Like in Kafka, later changes of the configs do not reach an open
 * listener. Rejects with KafkaError INVALID_CONFIG.
 */
export async function openSasl(context: SaslContext): Promise<NodeSasl> {
  const { node } = context;
  checkJaasFile(context);
  const byListener = new Map<string, ListenerSasl>();
  for (const { name, securityProtocol } of node.listeners) {
    if (securityProtocol.startsWith('SASL')) byListener.set(name, await openListenerSasl(context, name));
  }
  const outboundSettings = (listenerName: string, option: string): SettingsReader => {
    const mechanism = parseMechanism(context.config.string(option), option, listenerName);
    if (byListener.get(listenerName)?.mechanisms.has(mechanism) === false) {
      throw configError(
        `${option} must be included in sasl.enabled.mechanisms of listener ${listenerName}, received ${mechanism}`,
        option,
        'sasl.enabled.mechanisms',
      );
    }
    return clientSettings(context, listenerName, mechanism);
  };
  return {
    byListener,
    interBrokerSettings: byListener.has(node.interBrokerListenerName)
      ? outboundSettings(node.interBrokerListenerName, 'sasl.mechanism.inter.broker.protocol')
      : undefined,
    controllerSettings: node.controllerProtocol.startsWith('SASL')
      ? outboundSettings(node.controllerListenerName, 'sasl.mechanism.controller.protocol')
      : undefined,
  };
}

/** Warns of a JAAS file that Kafka would misread, or that cannot be read. With a SASL listener, the latter stops the start. */
function checkJaasFile({ javaOptions, logger, node }: SaslContext): void {
  if (javaOptions === undefined) return;
  try {
    readJaasFile(javaOptions, (message) => logger.warn(message));
  } catch (error) {
    if (node.listeners.some(({ securityProtocol }) => securityProtocol.startsWith('SASL'))) throw error;
    logger.warn(`${(error as Error).message}. No listener requires authentication`);
  }
}

function parseMechanism(text: string, option: string, listenerName: string): MechanismName {
  const mechanism = MECHANISMS.find((name) => name === text);
  if (mechanism !== undefined) return mechanism;
  const description = text === 'GSSAPI' ? "GSSAPI (Kerberos), which is Kafka's default" : `"${text}"`;
  throw configError(
    `${option} for listener ${listenerName} names ${description}; ottla does not support it. Choose from ${MECHANISMS.join(', ')}`,
    option,
  );
}

async function openListenerSasl(context: SaslContext, listenerName: string): Promise<ListenerSasl> {
  const settings = listenerSettings(context.config, listenerName);
  const option = 'sasl.enabled.mechanisms';
  const names = settings.list(option).map((text) => parseMechanism(text, option, listenerName));
  if (names.length === 0) throw configError(`${option} must name a mechanism for listener ${listenerName}`, option);
  const stop = new AbortController();
  const mechanisms = new Map<string, EnabledMechanism>();
  for (const name of names.sort((one, other) => HASH_SET_BUCKETS[one] - HASH_SET_BUCKETS[other])) {
    const configs = new MechanismConfigs(context, listenerName, name);
    const maxSessionMs = Number(configs.string('connections.max.reauth.ms'));
    mechanisms.set(name, { mechanism: await openMechanism(context, configs, stop.signal), maxSessionMs });
  }
  return {
    mechanisms,
    maxRequestBytes: Number(settings.string('sasl.server.max.receive.size')),
    failureDelayMs: context.config.number('connection.failed.authentication.delay.ms'),
    close: () => stop.abort(),
  };
}

async function openMechanism(
  context: SaslContext,
  configs: MechanismConfigs,
  signal: AbortSignal,
): Promise<SaslServerMechanism> {
  const { mechanism, modules, prefix } = configs;
  if (mechanism === 'PLAIN')
    return plainMechanism(plainUsers(modules), outdatedJaasPasswordCheck(modules, context.users));
  if (mechanism !== 'OAUTHBEARER') {
    const { users, clock, random, config } = context;
    const tokenSecretKey = config.stringOrNull('delegation.token.secret.key') ?? '';
    const acceptsRepeatedNonce = context.leniencies.has('old-clients');
    return new ScramMechanism(mechanism, { users, tokenSecretKey, acceptsRepeatedNonce, clock, random });
  }
  if (configs.mechanismOverride(SERVER_HANDLER) === SIGNED_TOKEN_HANDLER) {
    const { createSignedTokenValidator } = await import('./signed-token-config.ts');
    return oauthBearerMechanism(await createSignedTokenValidator(configs, context, signal));
  }
  const { options } = modules.find(({ className }) => className === OAUTH_BEARER_MODULE) ?? {};
  if (options === undefined)
    throw configError(`${prefix}sasl.jaas.config must name ${OAUTH_BEARER_MODULE}`, `${prefix}sasl.jaas.config`);
  // Kafka also ignores these settings, and silently accepts unsigned tokens.
  if (
    configs.string('sasl.oauthbearer.jwks.endpoint.url') !== '' ||
    configs.string(SERVER_HANDLER) === SIGNED_TOKEN_HANDLER
  ) {
    context.logger.warn(
      withOrigins(
        `OAUTHBEARER accepts unsigned tokens, which anybody can create, until ${prefix}${SERVER_HANDLER} is ${SIGNED_TOKEN_HANDLER}`,
        ['sasl.oauthbearer.jwks.endpoint.url', SERVER_HANDLER],
        context.origins,
      ),
    );
  }
  // Kafka makes the node's own token at the start when the module has any option, and does not start if that fails.
  if (options.size > 0 && !configs.usesTokenEndpoint) unsecuredToken(options, context.clock.nowMs());
  return oauthBearerMechanism(unsecuredValidator(options, context.clock));
}

function clientSettings(context: SaslContext, listenerName: string, mechanism: MechanismName): SettingsReader {
  const configs = new MechanismConfigs(context, listenerName, mechanism);
  const module = clientModule(configs.modules, mechanism);
  const fixed = new Map([
    ['sasl.mechanism', mechanism],
    ['sasl.jaas.config', module === undefined ? '' : jaasConfigText(module)],
  ]);
  if (!configs.usesTokenEndpoint) fixed.set('sasl.oauthbearer.token.endpoint.url', '');
  return { string: (name) => fixed.get(name) ?? configs.string(name), list: (name) => configs.list(name) };
}

/** The configs of one mechanism on one listener: `listener.name.<listener>.<mechanism>.<config>` has priority. */
class MechanismConfigs implements SettingsReader {
  readonly mechanism: MechanismName;
  readonly prefix: string;
  readonly modules: readonly LoginModule[];
  readonly #properties: ReadonlyMap<string, string>;
  readonly #listenerSettings: SettingsReader;

  /** Throws KafkaError INVALID_CONFIG when the JAAS configuration is missing, or when a config names an unknown class. */
  constructor({ config, javaOptions }: SaslContext, listenerName: string, mechanism: MechanismName) {
    this.mechanism = mechanism;
    this.prefix = `listener.name.${listenerName}.${mechanism}.`.toLowerCase();
    this.#properties = config.staticProperties;
    this.#listenerSettings = listenerSettings(config, listenerName);
    this.modules = this.#readModules(listenerName.toLowerCase(), javaOptions);
    for (const { className } of this.modules) checkModule(className, listenerName);
    for (const [name, known] of Object.entries(KNOWN_CLASSES)) {
      const className = this.string(name);
      if (className === '' || (className.startsWith(SECURITY_PACKAGE) && known.test(className))) continue;
      throw configError(
        `${name} for listener ${listenerName} names the Java class ${className}, and ottla cannot load Java classes`,
        name,
      );
    }
  }

  /** True when the node's own token comes from `sasl.oauthbearer.token.endpoint.url`. */
  get usesTokenEndpoint(): boolean {
    return (
      this.mechanismOverride('sasl.login.callback.handler.class')?.endsWith('.OAuthBearerLoginCallbackHandler') === true
    );
  }

  /** The raw value of a config that is set with the mechanism's prefix. */
  mechanismOverride(name: string): string | undefined {
    return this.#properties.get(this.prefix + name)?.trim();
  }

  string(name: string): string {
    const definition = BROKER_TABLE.get(name);
    const text = this.mechanismOverride(name);
    if (definition === undefined) return text ?? this.#properties.get(name) ?? '';
    if (text === undefined) return this.#listenerSettings.string(name);
    return definition.type === 'CLASS'
      ? text
      : String(tagErrorsWithSettings([this.prefix + name], () => readConfig(definition, text)) ?? '');
  }

  list(name: string): readonly string[] {
    return this.string(name).match(/[^,]+/g) ?? [];
  }

  #readModules(listenerName: string, javaOptions: string | undefined): readonly LoginModule[] {
    const name = 'sasl.jaas.config';
    const text = this.mechanismOverride(name);
    if (text !== undefined)
      return [tagErrorsWithSettings([this.prefix + name], () => parseJaasConfig(text, this.prefix + name))];
    const file = readJaasFile(javaOptions);
    const listenerSection = `${listenerName}.${SERVER_SECTION}`;
    const modules = file?.sections.get(listenerSection) ?? file?.sections.get(SERVER_SECTION);
    if (modules !== undefined) return modules;
    throw configError(
      `${missingSectionText([SERVER_SECTION, listenerSection], file)}. Set ${this.prefix}${name}`,
      'sasl.enabled.mechanisms',
    );
  }
}

function checkModule(className: string, listenerName: string): void {
  if ([PLAIN_MODULE, SCRAM_MODULE, OAUTH_BEARER_MODULE].includes(className)) return;
  // Any other word may be a part of a password.
  const moduleName = /^[\w.]+LoginModule$/.test(className) ? className : 'an unknown login module';
  const reason = className.endsWith('.Krb5LoginModule')
    ? 'ottla does not support GSSAPI (Kerberos)'
    : `ottla has ${PLAIN_MODULE}, ${SCRAM_MODULE} and ${OAUTH_BEARER_MODULE}`;
  throw configError(
    `the JAAS configuration of listener ${listenerName} names ${moduleName}; ${reason}`,
    'sasl.jaas.config',
  );
}
