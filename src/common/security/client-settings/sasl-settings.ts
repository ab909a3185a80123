/** Translates the SASL credentials of librdkafka and rpk into Kafka's `sasl.jaas.config`. */
import { KafkaError } from '../../base/kafka-error.ts';
import { jaasConfigText, OAUTH_BEARER_MODULE, PLAIN_MODULE, parseJaasConfig, SCRAM_MODULE } from '../sasl/jaas.ts';
import { isRpkName, type Setting } from './aliases.ts';
import { describeSetting } from './merging.ts';

type SettingsByName = ReadonlyMap<string, Setting>;

const RPK_MECHANISM = 'SCRAM-SHA-256';

function invalid(setting: Setting, problem: string): KafkaError {
  return new KafkaError('INVALID_CONFIG', `${describeSetting(setting)} ${problem}`);
}

/** The options of a `sasl.jaas.config` from a source of lower precedence. */
function inheritedJaasOptions(settings: SettingsByName): Map<string, string> {
  const line = settings.get('sasl.jaas.config');
  return new Map(line?.value.trim() ? parseJaasConfig(line.value, describeSetting(line)).options : []);
}

function passwordSaslSettings(settings: SettingsByName): Record<string, string> {
  const [user, password] = [settings.get('sasl.username'), settings.get('sasl.password')];
  const credential = user ?? password;
  if (credential === undefined) return {};
  const isRpk = [user, password].some((part) => part !== undefined && isRpkName(part.originalName));
  const options = inheritedJaasOptions(settings);
  if (user !== undefined) options.set('username', user.value);
  if (password !== undefined) options.set('password', password.value);
  if (!options.has('username')) throw invalid(credential, `needs a user; set ${isRpk ? 'user' : 'sasl.username'}, too`);
  if (!options.has('password'))
    throw invalid(credential, `needs a password; set ${isRpk ? 'pass' : 'sasl.password'}, too`);
  const mechanism = settings.get('sasl.mechanism')?.value.trim().toUpperCase() ?? (isRpk ? RPK_MECHANISM : undefined);
  if (mechanism === undefined)
    throw invalid(credential, 'needs a mechanism; set sasl.mechanism to PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512');
  const className = mechanism === 'PLAIN' ? PLAIN_MODULE : SCRAM_MODULE;
  return { 'sasl.mechanism': mechanism, 'sasl.jaas.config': jaasConfigText({ className, options }) };
}

/** Splits `name=value` pairs. */
function pairsOf(setting: Setting | undefined, separator: RegExp): [string, string][] {
  if (setting === undefined) return [];
  const pairs = setting.value.split(separator).filter((pair) => pair.trim() !== '');
  return pairs.map((pair) => {
    const at = pair.indexOf('=');
    if (at <= 0) throw invalid(setting, 'must be a list of name=value');
    return [pair.slice(0, at).trim(), pair.slice(at + 1)];
  });
}

/** The options of Kafka's login module for the unsecured token that `sasl.oauthbearer.config` describes. */
function unsecuredOptions(config: Setting): [string, string][] {
  const pairs = new Map(pairsOf(config, / +/));
  const principalClaim = pairs.get('principalClaimName') ?? 'sub';
  const scopeClaim = pairs.get('scopeClaimName') ?? 'scope';
  return [...pairs].map(([name, value]) => {
    if (name === 'principal') return [`unsecuredLoginStringClaim_${principalClaim}`, value];
    // The first character of a list is its separator.
    if (name === 'scope') return [`unsecuredLoginListClaim_${scopeClaim}`, `,${value}`];
    if (name === 'principalClaimName') return ['unsecuredLoginPrincipalClaimName', value];
    if (name === 'scopeClaimName') return ['unsecuredLoginScopeClaimName', value];
    if (name === 'lifeSeconds') return ['unsecuredLoginLifetimeSeconds', value];
    if (name.startsWith('extension_')) return [name.replace('extension_', 'unsecuredLoginExtension_'), value];
    throw invalid(
      config,
      'can have principal, principalClaimName, scope, scopeClaimName, lifeSeconds and extension_NAME',
    );
  });
}

function oauthBearerSettings(settings: SettingsByName): Record<string, string> {
  const [method, config] = [settings.get('sasl.oauthbearer.method'), settings.get('sasl.oauthbearer.config')];
  const extensions = settings.get('sasl.oauthbearer.extensions');
  const client = settings.get('sasl.oauthbearer.client.credentials.client.id');
  if ((method ?? config ?? extensions) === undefined && client?.originalName === client?.name) return {};
  const hasProvider = settings.has('sasl.oauthbearer.token.endpoint.url');
  if (method?.value.trim().toLowerCase() === 'oidc' && !hasProvider)
    throw invalid(method, 'needs the identity provider; set sasl.oauthbearer.token.endpoint.url, too');
  const prefix = hasProvider ? 'extension_' : 'unsecuredLoginExtension_';
  const options = new Map([
    ...inheritedJaasOptions(settings),
    ...(config === undefined || hasProvider ? [] : unsecuredOptions(config)),
    ...pairsOf(extensions, /,/).map(([name, value]) => [prefix + name, value] as const),
  ]);
  return { 'sasl.jaas.config': jaasConfigText({ className: OAUTH_BEARER_MODULE, options }) };
}

/**
 * Kafka's settings for credentials given as separate properties; empty if they are in Kafka's form. Throws KafkaError
 * INVALID_CONFIG.
 */
export function translateSaslSettings(settings: SettingsByName): Record<string, string> {
  const hasToken = settings.get('sasl.mechanism')?.value.trim() === 'OAUTHBEARER';
  const translated = hasToken ? oauthBearerSettings(settings) : passwordSaslSettings(settings);
  const mechanism = settings.get('sasl.mechanism');
  // With Kafka's own property name, the credentials may be in a JAAS file.
  const isMissing = !settings.has('sasl.jaas.config') && translated['sasl.jaas.config'] === undefined;
  if (!isMissing || mechanism === undefined || mechanism.originalName === mechanism.name) return translated;
  if (mechanism.value === 'GSSAPI') throw invalid(mechanism, 'asks for Kerberos, which ottla does not implement');
  const names = hasToken ? 'sasl.oauthbearer.method=oidc with its provider' : 'sasl.username and sasl.password';
  throw invalid(mechanism, `needs credentials; set ${names}, too`);
}
