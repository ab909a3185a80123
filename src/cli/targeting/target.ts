/** Resolves the target of a command: the cluster that it connects to, and its client settings. */

import { normalizeAddresses } from '../../client/connections/bootstrap.ts';
import { parseReadOnlySetting, READ_ONLY_SETTING } from '../../client/read-only.ts';
import { attempt } from '../../common/base/errors.ts';
import { quotedAddress } from '../../common/base/text/secret-names.ts';
import type { Properties } from '../../common/configs/properties.ts';
import { reportInvalidSettings } from '../../common/network/errors.ts';
import {
  CONNECT_TO_SETTING,
  parseTunnels,
  type Tunnel,
  tunnelsIn,
  tunnelText,
  tunnelTo,
} from '../../common/network/tunnels.ts';
import {
  bootstrapServersIn,
  findMisspelledBootstrapProperty,
  findSuspectedBootstrapProperty,
} from '../../common/security/client-settings/addresses.ts';
import { toKafkaSettings } from '../../common/security/client-settings/kafka-settings.ts';
import type { SettingsLayer } from '../../common/security/client-settings/layers.ts';
import { currentInstance } from '../../instances/current-instance.ts';
import { savedProfile, selectedProfile, selectionOrigin } from '../../instances/profile-directory.ts';
import { type LocalCluster, runningClusters } from '../../instances/running-clusters.ts';
import type { CommandContext } from '../framework/context.ts';
import type {
  NamedCluster,
  ReadOnlyProfile,
  Target,
  TargetAddress,
  TargetOptions,
  TargetOrigin,
} from '../framework/target-state.ts';
import { commandConfigPath, fileLayer } from './command-config.ts';
import { guardOf } from './identity.ts';
import { LOCAL_BROKER } from './local-broker.ts';
import { addressesOf, isAddressSubset, localClusters, responsiveBrokers, sharesAddress } from './local-default.ts';
import { namedCluster, namedClusterAt } from './named-cluster.ts';
import { readOnlyProfileOf } from './profile-file.ts';
import { mergedOptions, TargetError } from './target-options.ts';

export type TargetContext = Pick<CommandContext, 'env' | 'cwd' | 'clock'> &
  Partial<Pick<CommandContext, 'stderr' | 'warnings' | 'target' | 'resolveHost'>>;

export interface TargetRequest extends TargetOptions {
  /** True for the test API commands, which use OTTLA_URL. */
  readonly takesUrl?: boolean;
  /** The local cluster to use instead of the default choice. */
  readonly localCluster?: LocalCluster | undefined;
}

export const PROPERTY_ADDRESS_LABEL = 'the address in -X';
/** The origins of an address that the user did not give. `the usual address` is the default, localhost:9092. */
const DISCOVERED_ORIGINS: readonly TargetOrigin[] = [
  'one of several local brokers',
  'the only local broker',
  'the usual address',
];

async function profileAddress(name: string, origin: TargetOrigin, io: TargetContext): Promise<TargetAddress> {
  const profile = namedCluster(name, origin, io);
  const originText = origin === '--profile' ? '' : `, from ${origin}`;
  const source = `${profile.description}${profile.isReadOnly ? ' (read-only)' : ''}${originText}`;
  return { bootstrapServers: profile.bootstrapServers, origin, source, profile };
}

function urlAddress(text: string): TargetAddress {
  if (!/^https?:\/\//.test(text) || !URL.canParse(text))
    throw new TargetError(`OTTLA_URL must be http://HOST:PORT or https://HOST:PORT, received ${quotedAddress(text)}`);
  const url = new URL(text);
  const bootstrapServers = `${url.hostname}:${url.port || (url.protocol === 'https:' ? 443 : 80)}`;
  return { bootstrapServers, origin: 'OTTLA_URL', source: 'from OTTLA_URL', url };
}

/** The address of the current instance. A named or selected one may also be a profile. */
async function instanceAddress({ profile, localCluster }: TargetRequest, io: TargetContext): Promise<TargetAddress> {
  const selected = profile === undefined ? selectedProfile(io.env) : undefined;
  const candidates = (profile ?? selected) === undefined ? runningClusters(io.env) : [];
  const choice = currentInstance({ named: profile, selected, candidates });
  if (choice === undefined) return { bootstrapServers: LOCAL_BROKER, origin: 'the usual address', source: 'default' };
  if ('name' in choice)
    return profileAddress(choice.name, choice.reason === 'named' ? '--profile' : selectionOrigin(io.env), io);
  const { brokers } = localCluster ?? choice.instance;
  return {
    bootstrapServers: addressesOf(responsiveBrokers(brokers)),
    clusterId: brokers[0]?.clusterId,
    instanceName: brokers[0]?.name,
    ...(choice.reason === 'only'
      ? { origin: 'the only local broker', source: 'local' }
      : { origin: 'one of several local brokers', source: `one of ${candidates.length} local instances` }),
  };
}

/** The address in a layer of settings. Throws TargetError when a setting of a layer without one may be meant as an address. */
function addressOfLayer(
  layer: SettingsLayer | undefined,
  origin: TargetOrigin,
  isExplicit: boolean,
  findSuspectProperty = findSuspectedBootstrapProperty,
): TargetAddress | undefined {
  if (layer === undefined) return undefined;
  const bootstrapServers = bootstrapServersIn(layer.properties);
  if (bootstrapServers) return { bootstrapServers, origin, source: `from ${layer.origin}` };
  const name = findSuspectProperty(layer.properties);
  if (isExplicit || (name === undefined && bootstrapServers === undefined)) return undefined;
  const message =
    name === undefined
      ? `the address in ${layer.origin} is empty`
      : `${JSON.stringify(name)} in ${layer.origin} may be meant as an address, but that setting is named bootstrap.servers`;
  throw new TargetError(message, 'Nothing was done, because the command might have acted on the wrong broker or data.');
}

/**
 * The address of `--profile`. Other options may select a subset of its brokers, but its credentials are never sent
 * elsewhere.
 */
async function addressOfProfileOption(name: string, others: readonly (TargetAddress | undefined)[], io: TargetContext) {
  const fromProfile = await instanceAddress({ profile: name }, io);
  const explicit = others.filter((other) => other !== undefined);
  const conflicting = explicit.find(
    ({ bootstrapServers }) => !isAddressSubset(bootstrapServers, fromProfile.bootstrapServers),
  );
  if (conflicting === undefined)
    return { ...fromProfile, bootstrapServers: (explicit[0] ?? fromProfile).bootstrapServers };
  const conflictText = `--profile names ${fromProfile.bootstrapServers}, and ${conflicting.origin} names ${conflicting.bootstrapServers}`;
  throw new TargetError(conflictText, 'Leave one out: the credentials of a profile are only for its own address.');
}

/** The settings from `-X` and from the config file. OTTLA_COMMAND_CONFIG is not read with `--profile`. */
interface Layers {
  readonly commandLine: SettingsLayer | undefined;
  readonly file: SettingsLayer | undefined;
}

async function chooseAddress(
  request: TargetRequest,
  { commandLine, file }: Layers,
  io: TargetContext,
): Promise<TargetAddress> {
  const { bootstrapServer, profile, commandConfig, takesUrl } = request;
  const { env } = io;
  const isExplicit = (bootstrapServer ?? profile) !== undefined;
  const option: TargetAddress | undefined =
    bootstrapServer === undefined
      ? undefined
      : { bootstrapServers: bootstrapServer, origin: '--bootstrap-server', source: 'from --bootstrap-server' };
  const setting = addressOfLayer(commandLine, '-X', isExplicit);
  if (profile !== undefined)
    return addressOfProfileOption(profile, [option, setting, addressOfLayer(file, '--command-config', true)], io);
  const explicitAddress = option ?? setting;
  if (explicitAddress !== undefined) return explicitAddress;
  if (takesUrl === true && commandConfig === undefined && env['OTTLA_URL']) return urlAddress(env['OTTLA_URL']);
  const servers = env['OTTLA_BOOTSTRAP_SERVERS'];
  // An application's file has keys such as `server.port`. They are suspect only when ottla would have to guess the broker.
  const findSuspectProperty = (properties: SettingsLayer['properties']) =>
    servers || selectedProfile(env)
      ? findMisspelledBootstrapProperty(properties)
      : findSuspectedBootstrapProperty(properties);
  const inFile =
    commandConfig === undefined
      ? addressOfLayer(file, 'OTTLA_COMMAND_CONFIG', Boolean(servers || env['OTTLA_PROFILE']), findSuspectProperty)
      : addressOfLayer(file, '--command-config', false, findSuspectProperty);
  if (inFile !== undefined) return inFile;
  // Test brokers and `ottla exec` set this variable, so it comes before the profiles.
  if (servers)
    return { bootstrapServers: servers, origin: 'OTTLA_BOOTSTRAP_SERVERS', source: 'from OTTLA_BOOTSTRAP_SERVERS' };
  return instanceAddress(request, io);
}

/**
 * Warnings about sources that point to another cluster and are overridden unexpectedly. An option overriding a variable
 * is expected.
 */
function overrideWarningsFor(
  { origin, bootstrapServers }: TargetAddress,
  { commandLine }: Layers,
  env: TargetContext['env'],
): string[] {
  const differs = (other: string | undefined): boolean =>
    Boolean(other) && !sharesAddress(other ?? '', bootstrapServers);
  const isVariable = ['OTTLA_COMMAND_CONFIG', 'OTTLA_BOOTSTRAP_SERVERS'].includes(origin);
  const overridden = [
    ...(origin === '--bootstrap-server' && differs(commandLine && bootstrapServersIn(commandLine.properties))
      ? [PROPERTY_ADDRESS_LABEL]
      : []),
    ...(origin === 'OTTLA_COMMAND_CONFIG' && differs(env['OTTLA_BOOTSTRAP_SERVERS'])
      ? ['OTTLA_BOOTSTRAP_SERVERS']
      : []),
    ...(isVariable && env['OTTLA_PROFILE'] ? ['OTTLA_PROFILE'] : []),
    ...(origin === 'OTTLA_COMMAND_CONFIG' && !env['OTTLA_BOOTSTRAP_SERVERS'] && savedProfile(env)
      ? ['ottla profile use']
      : []),
  ];
  return overridden.map((source) => `${source} has no effect, because ${origin} names ${bootstrapServers}`);
}

/**
 * The selected profile also applies when its address is given another way, except with OTTLA_BOOTSTRAP_SERVERS: test
 * brokers set that, and have their own credentials.
 */
async function chosenProfileAt(
  address: TargetAddress,
  wantsCredentials: boolean,
  io: TargetContext,
): Promise<NamedCluster | undefined> {
  if (io.env['OTTLA_BOOTSTRAP_SERVERS']) return undefined;
  const name = selectedProfile(io.env);
  if (name === undefined) return undefined;
  return namedClusterAt(name, address.bootstrapServers, wantsCredentials, io);
}

/** The selected profile, if it is read-only or may be. A profile or an instance that the command names takes its place. */
function selectedReadOnly({ profile }: TargetAddress, { env }: TargetContext): ReadOnlyProfile | undefined {
  const name = profile === undefined ? attempt(() => selectedProfile(env)) : undefined;
  return name === undefined ? undefined : readOnlyProfileOf(name, env);
}

/**
 * Merges the tunnels of all layers and of `--connect-to`. For the same address, the later one wins. Throws TargetError.
 */
export function mergedTunnels(layers: readonly SettingsLayer[], option: string | undefined): Tunnel[] {
  const merged = tunnelsIn(option);
  for (const { origin, properties } of layers.toReversed()) {
    const text = properties.get(CONNECT_TO_SETTING)?.trim();
    const tunnels = text ? parseTunnels(text) : [];
    if (typeof tunnels === 'string') throw new TargetError(`${CONNECT_TO_SETTING} in ${origin} is invalid`, tunnels);
    merged.push(...tunnels.filter(({ advertised }) => tunnelTo(merged, advertised) === undefined));
  }
  return merged;
}

function readLayer(path: string, isFromEnv: boolean, io: TargetContext): SettingsLayer {
  try {
    return fileLayer(path, io);
  } catch (error) {
    if (isFromEnv) io.target?.origins.set(path, 'the variable OTTLA_COMMAND_CONFIG');
    reportInvalidSettings([path]);
    throw error;
  }
}

/** The address of a command without options. It makes no connection. Throws like {@link findTarget}. */
export async function findDefaultAddress(io: TargetContext): Promise<TargetAddress> {
  const path = commandConfigPath(undefined, io);
  return chooseAddress({}, { commandLine: undefined, file: path === undefined ? undefined : fileLayer(path, io) }, io);
}

/**
 * Turns options, variables, files and the running brokers into a target. Throws TargetError, and TextError for a file of settings
 * that cannot be read.
 */
export async function findTarget(options: TargetRequest, io: TargetContext): Promise<Target> {
  const request = mergedOptions<TargetRequest>(io.target?.options, options);
  const properties = new Map(Object.entries(request.commandProperty ?? {}));
  const commandLine =
    properties.size === 0 ? undefined : { origin: '-X', options: request.propertyOptions, properties, isShared: false };
  const path = request.profile === undefined ? commandConfigPath(request.commandConfig, io) : request.commandConfig;
  const layers = {
    commandLine,
    file: path === undefined ? undefined : readLayer(path, request.commandConfig === undefined, io),
  };
  const chosen = await chooseAddress(request, layers, io);
  const address = { ...chosen, bootstrapServers: normalizeAddresses(chosen.bootstrapServers) };
  const overrideWarnings = overrideWarningsFor(address, layers, io.env);
  let { file } = layers;
  if (file !== undefined && request.commandConfig === undefined) {
    const { envConfigLayerFor } = await import('./exported-file.ts');
    const { layer, warning } = await envConfigLayerFor(file, address, io);
    file = layer;
    if (warning !== undefined) overrideWarnings.push(warning);
  }
  const profile = address.profile ?? (await chosenProfileAt(address, file === undefined, io));
  const selected = selectedReadOnly(address, io);
  const isAtSelected = sharesAddress(address.bootstrapServers, selected?.bootstrapServers ?? '');
  if (isAtSelected && io.target !== undefined) io.target.readOnlyHint = selected?.problem;
  const activeLayers = [profile?.layer, file, commandLine].filter((layer) => layer !== undefined);
  const target = {
    ...address,
    ...(profile && { profile }),
    readOnlyProfile: profile?.isReadOnly === true ? profile.name : isAtSelected ? selected?.name : undefined,
    selectedReadOnly: isAtSelected ? undefined : selected,
    isExplicit: !DISCOVERED_ORIGINS.includes(address.origin),
    layers: activeLayers,
    tunnels: mergedTunnels(activeLayers, request.connectTo),
    connectTo: request.connectTo,
    commandConfig: file === layers.file ? path : undefined,
    overrideWarnings,
  };
  return { ...target, guard: guardOf(target, io) };
}

/** True when a command without options certainly gets this address. A file of settings or a profile may have another one. */
export function isDefaultAddress({ bootstrapServers, commandConfig }: Target, { env }: TargetContext): boolean {
  if (commandConfig !== undefined || env['OTTLA_COMMAND_CONFIG'] || env['OTTLA_URL']) return false;
  if (env['OTTLA_BOOTSTRAP_SERVERS']) return isAddressSubset(bootstrapServers, env['OTTLA_BOOTSTRAP_SERVERS']);
  if (selectedProfile(env)) return false;
  const [only, ...others] = localClusters(env);
  return (
    others.length === 0 && isAddressSubset(bootstrapServers, only === undefined ? LOCAL_BROKER : addressesOf(only))
  );
}

/** The client settings of a target by Kafka's names, without its address. Throws when they contradict each other. */
export function settingsOf(
  {
    layers,
    readOnlyProfile,
    tunnels = [],
  }: Pick<Target, 'layers' | 'readOnlyProfile'> & Partial<Pick<Target, 'tunnels'>>,
  cwd: string,
): Properties {
  const settings = toKafkaSettings(layers, cwd);
  if (tunnels.length > 0) settings.set(CONNECT_TO_SETTING, tunnels.map(tunnelText).join());
  // No other layer can make a read-only profile writable.
  if (readOnlyProfile !== undefined)
    // A profile name that reads as false would turn the setting off, so it gets a suffix.
    return settings.set(READ_ONLY_SETTING, parseReadOnlySetting(readOnlyProfile) ?? `${readOnlyProfile}.properties`);
  if (parseReadOnlySetting(settings.get(READ_ONLY_SETTING)) === undefined) settings.delete(READ_ONLY_SETTING);
  return settings;
}

/** The options that repeat the tunnels of the command line. */
export function tunnelOptionsOf({ connectTo }: Pick<Target, 'connectTo'>): string[] {
  return tunnelsIn(connectTo).flatMap((tunnel) => ['--connect-to', tunnelText(tunnel)]);
}

/** The options that give another command the credentials and the tunnels of a target. They go beside `--bootstrap-server`. */
export function credentialOptionsOf({ profile, commandConfig, connectTo }: Target): string[] {
  return [
    ...(profile === undefined ? [] : ['--profile', profile.name]),
    ...(commandConfig === undefined ? [] : ['--command-config', commandConfig]),
    ...tunnelOptionsOf({ connectTo }),
  ];
}
