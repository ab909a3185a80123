import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { normalizeAddresses, parseHostPort } from '../../../client/connections/bootstrap.ts';
import { READ_ONLY_SETTING } from '../../../client/read-only.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { OWNER_ONLY } from '../../../common/base/system/files/safe-removal.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintedMessageOf, hintText } from '../../../common/base/text/hint.ts';
import { isSecretProperty, quotedAddress } from '../../../common/base/text/secret-names.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import { type Properties, propertiesText } from '../../../common/configs/properties.ts';
import { CONNECT_TO_SETTING, tunnelText } from '../../../common/network/tunnels.ts';
import {
  bootstrapServersIn,
  findSuspectedBootstrapProperty,
} from '../../../common/security/client-settings/addresses.ts';
import { toKafkaSettings } from '../../../common/security/client-settings/kafka-settings.ts';
import type { SettingsLayer } from '../../../common/security/client-settings/layers.ts';
import { isStaleInstance, withNamedNodes } from '../../../instances/instance.ts';
import { localInstances } from '../../../instances/instances.ts';
import { PROFILE_NAME, profileNames, profilePath } from '../../../instances/profile-directory.ts';
import { unregisterMissing } from '../../../instances/registry.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { option, withAliases } from '../../framework/options/option.ts';
import { collectPairs, notEmpty } from '../../framework/options/values.ts';
import type { TargetOptions } from '../../framework/target-state.ts';
import { warn } from '../../framework/warnings.ts';
import { splitRegistryUrls } from '../../serde/registry-access.ts';
import { fileLayer } from '../../targeting/command-config.ts';
import { CONNECT_TO_FLAGS, CONNECT_TO_HELP, collectTunnels } from '../../targeting/options.ts';
import { checkOttlaSettings, REGISTRY_SETTING, readOnlyProfileOf } from '../../targeting/profile-file.ts';
import { settingWarnings } from '../../targeting/settings/warnings.ts';
import { mergedTunnels, tunnelOptionsOf } from '../../targeting/target.ts';
import { TargetError } from '../../targeting/target-options.ts';
import { makeProfileDirectory, profileSummary } from './profiles.ts';

interface AddOptions extends TargetOptions {
  readonly schemaRegistry?: string;
  readonly readOnly?: boolean;
  readonly replace?: true;
}

/** The settings whose value is a file path, in Java, librdkafka and rpk. */
const FILE_SETTING = /(?:\.location|_file|tls\.(?:ca|cert|key))$/;
/** A shell variable reference, which a profile would store literally. */
const SHELL_VARIABLE = /\$\{\w+\}|^\$[A-Z_][A-Z\d_]*$/;

export const add = defineCommand({
  name: 'add',
  aliases: ['create'],
  summary: 'Save an address and its credentials under a name',
  keywords: 'connect login remote',
  description: "To take a secret from a variable: -X 'sasl.password=\u0024{env:STAGING_PASSWORD}'",
  arguments: { '<name>': 'Name for --profile' },
  options: () => [
    withAliases(
      option('-b, --bootstrap-server <host:port>', 'Brokers (default: from the settings)', notEmpty),
      '--brokers',
    ),
    option('--command-config <file>', 'Copy these client properties, for Java or kcat', notEmpty),
    option('-X, --command-property <key=value>', 'Client property; repeatable', collectPairs),
    option(CONNECT_TO_FLAGS, CONNECT_TO_HELP, collectTunnels),
    option('--schema-registry <url>', 'URL of the schema registry', notEmpty),
    option('--read-only', 'Reject every request that changes something'),
    option('--replace', 'Replace an existing profile; it stays read-only'),
    option('--no-read-only', 'With --replace: allow changes again'),
  ],
  examples: {
    'ottla profile add staging -b kafka.example.com:9093 --command-config client.properties': 'Save a connection',
    'ottla profile add live -b kafka.example.com:9092 --read-only': 'Save one through which nothing can be changed',
  },
  json: 'document',
  run: async ([name = ''], options: AddOptions, io) => addProfile(name, options, io),
});

function checkName(name: string, io: CommandContext): void {
  const rule = 'Use up to 64 letters, digits, dots, dashes and underscores, with a letter or a digit first.';
  if (!PROFILE_NAME.test(name)) throw usageError(`${JSON.stringify(name)} cannot be the name of a profile`, rule);
  const hint = 'It works with --profile already. Choose another name.';
  if (
    withNamedNodes(localInstances(io.env, { names: [name] })).some(
      (instance) => instance.name === name && !isStaleInstance(instance),
    )
  )
    throw new CommandError('ALREADY_EXISTS', `${name} is a local instance`, { hint });
}

/** A profile is used in every directory, so its paths must be absolute. */
function withAbsolutePaths(layer: SettingsLayer, cwd: string): SettingsLayer {
  const absolute = (name: string, value: string): string =>
    FILE_SETTING.test(name) && value.trim() !== '' && existsSync(resolve(cwd, value.trim()))
      ? resolve(cwd, value.trim())
      : value;
  return { ...layer, properties: new Map([...layer.properties].map(([name, value]) => [name, absolute(name, value)])) };
}

/**
 * Merges the layers. The user's property names are kept, unless that would change the precedence between two aliases of
 * a setting.
 */
function flattenLayers(layers: readonly SettingsLayer[], cwd: string): Properties {
  let translated: Properties;
  const properties = new Map(layers.flatMap((layer) => [...layer.properties]));
  try {
    translated = toKafkaSettings(layers, cwd);
  } catch (error) {
    throw new TargetError(hintedMessageOf(error));
  }
  try {
    if (isDeepStrictEqual(toKafkaSettings([{ origin: '', properties, isShared: true }], cwd), translated))
      return properties;
  } catch {
    // Two aliases conflict within the merged layer.
  }
  return translated;
}

function addressOf({ bootstrapServer }: AddOptions, layers: readonly SettingsLayer[]): string {
  const rawAddress =
    bootstrapServer ?? layers.map(({ properties }) => bootstrapServersIn(properties)).findLast(Boolean);
  if (rawAddress === undefined) {
    const suspectedKey = layers.map(({ properties }) => findSuspectedBootstrapProperty(properties)).find(Boolean);
    const hint = suspectedKey === undefined ? '' : `, and ${JSON.stringify(suspectedKey)} is no setting for it`;
    throw usageError(`the address of the brokers is missing${hint}`, 'Add -b HOST:PORT.');
  }
  const address = normalizeAddresses(rawAddress);
  if (!address.includes('\u0024{env:') && address.split(',').some((part) => parseHostPort(part) === undefined))
    throw new TargetError(`a broker's address is HOST:PORT, received ${quotedAddress(address)}`);
  return address;
}

/**
 * A command without an address probably means to amend an existing profile. Suggests passing the profile's file as
 * `--command-config`, which keeps its settings.
 */
function checkNotAmended(
  name: string,
  options: AddOptions,
  layers: readonly SettingsLayer[],
  io: CommandContext,
): void {
  const hasAddress = options.bootstrapServer ?? layers.some(({ properties }) => bootstrapServersIn(properties));
  if (hasAddress || options.commandConfig !== undefined || !profileNames(io.env).includes(name)) return;
  const args = [name, '--replace', '--command-config', profilePath(makeProfileDirectory(io), name)];
  const suggestion = suggestedCommand('ottla profile add', [
    ...args,
    ...tunnelOptionsOf({ connectTo: options.connectTo }),
  ]);
  // The other options may have secrets, so they are not repeated.
  const hasOthers = (options.commandProperty ?? options.schemaRegistry ?? options.readOnly) !== undefined;
  throw usageError(
    `the profile ${name} exists, and a new one needs -b HOST:PORT`,
    hintText`To change it and keep its settings${hasOthers ? ', add your other options to' : ''}: [[${suggestion}]]`,
  );
}

function profileWarnings(layers: readonly SettingsLayer[], properties: Properties): string[] {
  const shared = layers.map((layer) => ({
    ...layer,
    isShared: true,
    properties: new Map([...layer.properties].filter(([name]) => name !== REGISTRY_SETTING)),
  }));
  const variables = [...properties].filter(([, value]) => SHELL_VARIABLE.test(value));
  const empty = [...properties].filter(([name, value]) => value === '' && isSecretProperty(name));
  return [
    ...settingWarnings(shared, ['admin']),
    ...empty.map(
      ([name]) => `${name} is empty; put single quotes around \u0024{env:NAME}, so that the shell leaves it`,
    ),
    ...variables.map(([name]) => `${name} is kept as it is written; a variable is written \u0024{env:NAME}`),
  ];
}

/** Writes the file of a new profile. It connects to nothing. Throws TargetError and TextError. */
function addProfile(name: string, options: AddOptions, io: CommandContext) {
  checkName(name, io);
  const { commandConfig, commandProperty = {}, schemaRegistry } = options;
  const commandLineLayer = { origin: '-X', properties: new Map(Object.entries(commandProperty)), isShared: true };
  const layers = [...(commandConfig === undefined ? [] : [fileLayer(commandConfig, io)]), commandLineLayer].map(
    (layer) => withAbsolutePaths(layer, io.cwd),
  );
  for (const { origin, properties } of layers) checkOttlaSettings(properties, origin);
  checkNotAmended(name, options, layers, io);
  const address = addressOf(options, layers);
  const settings = [...flattenLayers(layers, io.cwd)].filter(
    (entry) => bootstrapServersIn(new Map([entry])) === undefined,
  );
  const properties = new Map([['bootstrap.servers', address], ...settings]);
  const tunnels = mergedTunnels(layers, options.connectTo);
  if (tunnels.length > 0) properties.set(CONNECT_TO_SETTING, tunnels.map(tunnelText).join());
  if (schemaRegistry !== undefined) {
    if (!/^https?:\/\//.test(schemaRegistry) || !splitRegistryUrls(schemaRegistry).every((url) => URL.canParse(url)))
      throw usageError('--schema-registry takes comma-separated URLs, and each begins with http:// or https://');
    properties.set(REGISTRY_SETTING, schemaRegistry);
  }
  const path = profilePath(makeProfileDirectory(io), name);
  if (existsSync(path) && options.replace !== true)
    throw new CommandError('ALREADY_EXISTS', `the profile ${name} exists`, { hint: `Add --replace, or edit ${path}` });
  // A replaced profile stays read-only unless --no-read-only is given, even if its old file was invalid.
  if (options.readOnly ?? readOnlyProfileOf(name, io.env) !== undefined) properties.set(READ_ONLY_SETTING, 'true');
  nodeFileSystem.writeFileAtomically(path, propertiesText(Object.fromEntries(properties)), OWNER_ONLY);
  unregisterMissing(name, io.env);
  for (const warning of profileWarnings(layers, properties)) warn(io, safeLine(warning));
  const summary = profileSummary(name, io);
  const added = `Added the ${summary.readOnly ? 'read-only ' : ''}profile ${name} for ${address}, in ${path}.`;
  const next = [
    hintText`To try it: [[ottla topics --profile ${name}]]`,
    hintText`To keep using it: [[ottla profile use ${name}]]`,
  ];
  return { json: summary, text: [added, ...(io.terminal.stdout ? next : [])] };
}
