/**
 * Resolves the URLs of a schema registry, with the credentials and certificates for each. Errors never contain a
 * password.
 */

import { unescape as percentDecoded } from 'node:querystring';
import { commonDefinitions } from '../../client/client-config.ts';
import { ConfigValues } from '../../client/config-parser.ts';
import { attempt } from '../../common/base/errors.ts';
import { hintedMessageOf, mapMessage } from '../../common/base/text/hint.ts';
import { bootstrapServersIn } from '../../common/security/client-settings/addresses.ts';
import { toKafkaSettings } from '../../common/security/client-settings/kafka-settings.ts';
import type { SettingsLayer } from '../../common/security/client-settings/layers.ts';
import type { RegistryConnection, RegistryEndpoint } from '../../schema-registry/sources/http-client.ts';
import type { CommandContext } from '../framework/context.ts';
import type { Target } from '../framework/target-state.ts';
import { sharesAddress } from '../targeting/local-default.ts';
import { REGISTRY_SETTING } from '../targeting/profile-file.ts';
import { TargetError } from '../targeting/target-options.ts';

type Credentials = NonNullable<RegistryEndpoint['credentials']>;
type ProcessContext = Pick<CommandContext, 'cwd' | 'env'>;

interface RegistryUrl {
  /** The URL without its credentials. */
  readonly url: string;
  readonly origin: string;
  readonly credentials: Credentials | undefined;
}

/** The settings from one source, with the registry that they are for. */
interface Layer extends SettingsLayer {
  readonly isProfile: boolean;
  /** True for an OTTLA_COMMAND_CONFIG file whose brokers differ from the command's. */
  readonly isForOtherCluster: boolean;
  /** Returns the value of `schema.registry.url`. Throws TargetError for a variable without a value. */
  readonly urlText: (() => string) | undefined;
}

const PREFIX = 'schema.registry.';
const USER_INFO = 'basic.auth.user.info';
const CREDENTIALS_SOURCE = 'basic.auth.credentials.source';

function credentialsIn(pair: string, decode: (text: string) => string = String): Credentials {
  const [user = '', ...rest] = pair.split(':');
  return { user: decode(user), password: decode(rest.join(':')) };
}

/** A password may contain a comma, so only a comma before a scheme separates URLs. PowerShell turns it into a space. */
export function splitRegistryUrls(text: string): string[] {
  return text.split(/(?:,|(?<=[^\s,]) )(?=\s*https?:\/\/)/i);
}

/**
 * Reads one URL, or several with commas between them. Throws TargetError.
 * @param origin the option or setting, for errors
 */
export function parseRegistryUrls(text: string, origin: string): RegistryUrl[] {
  return splitRegistryUrls(text).map((part) => {
    const [, scheme, pair, rest = ''] = /^(https?:\/\/)(?:(.*)@)?(.*?),?$/is.exec(part.trim()) ?? [];
    if (scheme === undefined) throw new TargetError(`${origin} must begin with http:// or https://`);
    if (/[/?#\\]/.test(pair ?? ''))
      throw new TargetError(`the credentials in ${origin} have one of / ? # \\; write them as %2F %3F %23 %5C`);
    const url = attempt(() => new URL(scheme + rest));
    if (url === undefined || /[,?#]/.test(rest) || rest.startsWith('/'))
      throw new TargetError(
        `${origin} must be like https://USER:PASSWORD@HOST:PORT/PATH, or several such URLs with commas between them`,
      );
    const credentials = pair ? credentialsIn(pair, percentDecoded) : undefined;
    return { url: url.origin + url.pathname.replace(/(?<!\/)\/+$/, ''), origin: url.origin, credentials };
  });
}

/** The config layers of the target and of `--schema-registry`, in ascending precedence. */
function layersOf(option: string | undefined, target: Target, { env }: ProcessContext): Layer[] {
  const { layers, profile, bootstrapServers } = target;
  const targetLayers = layers.map((layer): Layer => {
    const text = layer.properties.get(REGISTRY_SETTING);
    const isProfile = layer === profile?.layer;
    // The variable may be stale, and the same schema IDs mean different schemas in another cluster's registry.
    const address = layer.origin === env['OTTLA_COMMAND_CONFIG'] ? bootstrapServersIn(layer.properties) : undefined;
    const isForOtherCluster = Boolean(address) && !sharesAddress(bootstrapServers, address ?? '');
    const urlText = text === undefined ? undefined : () => text;
    return { ...layer, isProfile, isForOtherCluster, urlText: isProfile ? profile.registryUrl : urlText };
  });
  const optionLayer = { origin: '--schema-registry', properties: new Map(), isShared: false, isProfile: false };
  return option === undefined
    ? targetLayers
    : [...targetLayers, { ...optionLayer, isForOtherCluster: false, urlText: () => option }];
}

function urlsIn({ urlText, origin }: Layer): RegistryUrl[] {
  return parseRegistryUrls(urlText?.() ?? '', origin.startsWith('--') ? origin : `${REGISTRY_SETTING} in ${origin}`);
}

function contextIn(url: string): string | undefined {
  const name = /\/contexts\/:?\.?([^/:]*):?$/.exec(percentDecoded(url))?.[1];
  return name === undefined ? undefined : `.${name}`;
}

/** The registry of the option, or else of the highest layer that names one. An empty URL means the topic `_schemas`. */
export function registryOf(
  option: string | undefined,
  target: Target,
  io: ProcessContext,
): RegistryConnection | undefined {
  const layers = layersOf(option, target, io);
  const chosen = layers.findLast(({ urlText, isForOtherCluster }) => urlText !== undefined && !isForOtherCluster);
  if (chosen === undefined || attempt(() => chosen.urlText?.().trim()) === '') return undefined;
  const displayUrls = attempt(() => urlsIn(chosen).map(({ url }) => url));
  let endpoints: Promise<RegistryEndpoint[]> | undefined;
  const read = async () =>
    Promise.all(
      urlsIn(chosen).map(async (url) => ({ ...(await endpointOf(url, layers, io)), tunnels: target.tunnels })),
    );
  return {
    displayName: `the schema registry ${displayUrls === undefined ? `of ${chosen.origin}` : `at ${displayUrls.join(', ')}`}`,
    context: contextIn(displayUrls?.[0] ?? ''),
    isFromFile: chosen.isShared && !chosen.isProfile,
    endpoints: () => (endpoints ??= read()),
  };
}

/**
 * A layer with a URL applies only to that server. Without a URL, a profile applies to none, and a file or `-X` to any.
 */
async function endpointOf(
  address: RegistryUrl,
  layers: readonly Layer[],
  io: ProcessContext,
): Promise<RegistryEndpoint> {
  const matchingUrlIn = (layer: Layer) => attempt(() => urlsIn(layer))?.find(({ origin }) => origin === address.origin);
  const applicable = layers.filter((layer) =>
    layer.urlText === undefined ? !layer.isProfile : matchingUrlIn(layer) !== undefined,
  );
  const settingIn = ({ properties }: Layer, name: string) =>
    (properties.get(PREFIX + name) ?? properties.get(name))?.trim() || undefined;
  const source = applicable
    .map((layer) => settingIn(layer, CREDENTIALS_SOURCE))
    .findLast(Boolean)
    ?.toUpperCase();
  if (source !== undefined && !['URL', 'USER_INFO', 'SASL_INHERIT'].includes(source))
    throw new TargetError(`${CREDENTIALS_SOURCE} must be URL, USER_INFO or SASL_INHERIT`);
  const credentialsOf = (layer: Layer): Credentials | undefined => {
    const pair = source === 'URL' ? undefined : settingIn(layer, USER_INFO);
    if (pair?.includes(':') === false) throw new TargetError(`${USER_INFO} in ${layer.origin} must be USER:PASSWORD`);
    const [fromUserInfo, inUrl] = [
      pair === undefined ? undefined : credentialsIn(pair),
      matchingUrlIn(layer)?.credentials,
    ];
    return source === 'USER_INFO' ? (fromUserInfo ?? inUrl) : (inUrl ?? fromUserInfo);
  };
  const credentials =
    applicable.map(credentialsOf).findLast(Boolean) ??
    (source === 'SASL_INHERIT' ? await saslCredentials(applicable, io) : undefined);
  const hasCredentials = (layer: Layer): boolean =>
    settingIn(layer, USER_INFO) !== undefined || attempt(() => urlsIn(layer).some((url) => url.credentials)) === true;
  const other = layers.find((layer) => !applicable.includes(layer) && hasCredentials(layer));
  const withheld = other === undefined ? '' : `the credentials in ${other.origin} are not for this address; `;
  const credentialsHint = `${withheld}put USER:PASSWORD@ before the host, or set ${USER_INFO}`;
  return {
    url: address.url,
    credentials,
    credentialsHint,
    isAuthenticated:
      credentials !== undefined ||
      applicable.some(({ properties }) => [...properties.keys()].some((name) => name.startsWith(`${PREFIX}ssl.key`))),
    tls: address.url.startsWith('https:') ? await tlsOf(applicable, io) : undefined,
  };
}

async function saslCredentials(layers: readonly Layer[], { cwd, env }: ProcessContext): Promise<Credentials> {
  const { loginOptions } = await import('../../common/network/sasl/sasl.ts');
  const values = new ConfigValues(toKafkaSettings(layers, cwd), commonDefinitions);
  const options = attempt(() => loginOptions(values, values.string('sasl.mechanism'), env['KAFKA_OPTS']));
  const [user, password] = [options?.get('username'), options?.get('password')];
  if (user !== undefined && password !== undefined) return { user, password };
  throw new TargetError(
    `${CREDENTIALS_SOURCE} is SASL_INHERIT, but the settings of the registry have no SASL user and password`,
  );
}

/** `schema.registry.ssl.*` accepts the Java and librdkafka names. Without any, Node's default CAs are trusted. */
async function tlsOf(layers: readonly Layer[], { cwd }: ProcessContext): Promise<RegistryEndpoint['tls']> {
  const { clientTlsOf } = await import('../../common/network/tls/handshake.ts');
  const stripped = layers.map((layer) => {
    const entries = [...layer.properties].filter(([name]) => name.startsWith(`${PREFIX}ssl.`));
    const renamed = entries.map(([name, value]) => [name.slice(PREFIX.length), value] as const);
    return { ...layer, properties: new Map([['security.protocol', 'SSL'], ...renamed]) };
  });
  try {
    return clientTlsOf(new ConfigValues(toKafkaSettings(stripped, cwd), commonDefinitions));
  } catch (error) {
    throw new TargetError(
      mapMessage(hintedMessageOf(error), (text) => text.replaceAll(/(?<![\w./\\-])ssl\.(?=\w)/g, `${PREFIX}ssl.`)),
    );
  }
}
