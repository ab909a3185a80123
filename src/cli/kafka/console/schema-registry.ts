/** Connects to the schema registry configured in the properties of a line reader or formatter. */

import { connectsToLoopback } from '../../../common/base/hosts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintedError, hintedMessageOf, hintText, safeMessage } from '../../../common/base/text/hint.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { HttpSource } from '../../../schema-registry/index.ts';
import type { KeyOrValue } from '../../../schema-registry/serde/wire-format.ts';
import { RegistryUnreachableError } from '../../../schema-registry/sources/http-client.ts';
import type { SchemaSource } from '../../../schema-registry/sources/source.ts';
import type { SubjectsClient } from '../../../schema-registry/subjects/subjects-client.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { messageWithHint } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { checkWritable, openBrokerRegistry } from '../../serde/broker-registry.ts';
import { parseRegistryUrls, registryOf } from '../../serde/registry-access.ts';
import { usableRegistry } from '../../serde/schema-sources.ts';
import { clientSettings } from '../../targeting/command-config.ts';
import { REGISTRY_SETTING } from '../../targeting/profile-file.ts';
import { SerializationError } from '../formatters/deserializers.ts';

const UNSUPPORTED =
  /^(?:bearer\.auth\.|rule\.|use\.schema\.guid|use\.latest\.with\.metadata|context\.name\.strategy|(?:key|value)\.(?:rule\.set|schema\.id\.serializer))/;

const STRATEGY = /^(?:io\.confluent\.kafka\.serializers\.subject\.)?(Topic|Record|TopicRecord)NameStrategy$/;

export interface ConsoleSchemaRegistry {
  readonly source: SchemaSource;
  readonly subjects: SubjectsClient;
}

export function booleanProperty(properties: Properties, name: string, defaultValue = false): boolean {
  return (properties.get(name)?.trim().toLowerCase() ?? String(defaultValue)) === 'true';
}

export function autoRegisters(properties: Properties): boolean {
  return booleanProperty(properties, 'auto.register', booleanProperty(properties, 'auto.register.schemas', true));
}

export function subjectOf(
  topic: string,
  part: KeyOrValue,
  properties: Properties,
  recordName: string | undefined,
): string {
  const name = `${part}.subject.name.strategy`;
  const strategy = STRATEGY.exec(properties.get(name)?.trim() ?? 'TopicNameStrategy')?.[1];
  if (strategy === undefined)
    throw usageError(`${name} must be TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy`);
  if (strategy === 'Topic') return `${topic}-${part}`;
  if (recordName === undefined)
    throw usageError(`${name} needs an Avro record, a Protobuf message or a JSON Schema with a title`);
  return strategy === 'Record' ? recordName : `${topic}-${recordName}`;
}

/** Published command lines often leave out `http://`. A comma before the last `@` may be in a password. */
function withSchemes(urls: string): string {
  return urls.replaceAll(/(^|,(?!.*@))\s*(?=[^\s,])(?!\w+:\/\/)/g, '$1http://');
}

/**
 * Checks the properties, and returns a function that connects. Without a URL in them, in the client settings or in the profile, it
 * opens the brokers' registry. The caller closes its source.
 */
export function registryOpener(
  properties: Properties,
  accessMode: 'read' | 'change',
  io: CommandContext,
): () => Promise<ConsoleSchemaRegistry> {
  const unsupported = [...properties.keys()].find((name) => UNSUPPORTED.test(name));
  if (unsupported !== undefined) throw usageError(`the property ${safeLine(unsupported)} is not supported`);
  const [settings, target] = [clientSettings(io), io.target.resolved];
  if (target === undefined) throw usageError('--bootstrap-server is missing');
  const cluster = { target, settings: settings.set('bootstrap.servers', target.bootstrapServers) };
  const layer = { origin: '--property', properties: new Map(properties), isShared: false };
  const url = withSchemes(properties.get(REGISTRY_SETTING)?.trim() ?? '') || undefined;
  if (url !== undefined) {
    parseRegistryUrls(url, REGISTRY_SETTING);
    layer.properties.set(REGISTRY_SETTING, url);
  }
  if (accessMode === 'change') checkWritable(cluster, url, io);
  const configured = registryOf(undefined, { ...target, layers: [...target.layers, layer] }, io);
  return async () => {
    // Writes never fall back to another registry than the configured one.
    const access =
      accessMode === 'change' ? configured : await usableRegistry(configured, io, (text) => warn(io, text));
    if (access !== undefined) {
      const source = new HttpSource(access, io.clock);
      return { source, subjects: source.subjects };
    }
    const { decoder, subjects } = await openBrokerRegistry(
      cluster,
      accessMode,
      io,
      `Name it with --property ${REGISTRY_SETTING}=URL`,
    );
    return { source: decoder.source, subjects };
  };
}

function unreachableHint({ closedUrls }: RegistryUnreachableError): string {
  const hint = `To use the broker's own registry, remove ${REGISTRY_SETTING}`;
  const port = closedUrls.find(({ hostname }) => connectsToLoopback(hostname.replace(/^\[|\]$/g, '')))?.port;
  return port ? `${hint}, or start the broker with --schema-registry ${port}` : hint;
}

export function registryError(action: string, error: unknown): SerializationError {
  const hint = error instanceof RegistryUnreachableError ? `. ${unreachableHint(error)}.` : '';
  const reason = error instanceof CommandError ? messageWithHint(error) : hintedMessageOf(error);
  return hintedError(SerializationError, safeMessage(hintText`Error ${action}: ${reason}${hint}`));
}
