/** Decides where the schemas of a command come from: files, a registry over HTTP, or the topic `_schemas`. */

import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { attempt, messageOf } from '../../common/base/errors.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import type { RecordDecoder } from '../../schema-registry/index.ts';
import type { KeyOrValue } from '../../schema-registry/serde/wire-format.ts';
import type { RegistryConnection } from '../../schema-registry/sources/http-client.ts';
import type { FileSchema } from '../../schema-registry/sources/source.ts';
import type { SchemasTopicOptions } from '../../schema-registry/store/schemas-topic.ts';
import { openReachableTarget, type TargetWithSettings } from '../connection/ottla-session.ts';
import type { CommandContext } from '../framework/context.ts';
import { usageError } from '../framework/error.ts';
import { printNote } from '../records/messages.ts';
import type { TargetUsage } from '../targeting/announce.ts';
import type { SchemaOptions } from './options.ts';

export type SchemaFiles = Readonly<Record<KeyOrValue, FileSchema | undefined>>;

export interface SchemaSources {
  readonly files: SchemaFiles;
  /** Undefined when the topic `_schemas` has the schemas. */
  readonly registry: RegistryConnection | undefined;
}

export interface TargetWithSchemas extends TargetWithSettings {
  readonly schemas: SchemaSources;
}

export function checkImportPaths(paths: readonly string[], cwd: string): void {
  const missing = paths.find((path) => !attempt(() => statSync(resolve(cwd, path)).isDirectory()));
  if (missing !== undefined) throw usageError(`--import-path ${missing} is not a directory`);
}

async function readFiles(options: SchemaOptions, io: CommandContext): Promise<SchemaFiles> {
  const { schemaFile, keySchemaFile, importPath: importDirectories = [] } = options;
  if ((schemaFile ?? keySchemaFile) === undefined) {
    if (importDirectories.length > 0) throw usageError('--import-path needs --schema-file or --key-schema-file');
    return { key: undefined, value: undefined };
  }
  const { cwd } = io;
  checkImportPaths(importDirectories, cwd);
  const { readSchemaFile } = await import('../../schema-registry/files.ts');
  const onWarning = (text: string): void => printNote(io, safeLine(text));
  const read = (path: string | undefined, message: string | undefined, messageOption: string) =>
    path === undefined
      ? undefined
      : readSchemaFile({ path, message, messageOption, importDirectories, cwd, onWarning });
  // One file often has the messages of keys and values.
  const keyPath = keySchemaFile ?? (options.keyMessage === undefined ? undefined : schemaFile);
  return {
    value: read(schemaFile, options.message, '--message'),
    key: read(keyPath, options.keyMessage, '--key-message'),
  };
}

/** Does the same as `openReachableTarget`. Schema files and the URL of the option are checked before anything connects. */
export async function openTargetWithSchemas(
  options: SchemaOptions,
  io: CommandContext,
  purpose: TargetUsage,
): Promise<TargetWithSchemas> {
  const { schemaRegistry: url } = options;
  const files = await readFiles(options, io);
  if (url !== undefined) (await import('./registry-access.ts')).parseRegistryUrls(url, '--schema-registry');
  const connection = await openReachableTarget(io, { ...purpose, readsSchemas: true });
  const { target } = connection;
  const mayHaveUrl = url !== undefined || target.layers.length > 0 || target.profile !== undefined;
  const registry = mayHaveUrl ? (await import('./registry-access.ts')).registryOf(url, target, io) : undefined;
  // A registry in a file must not stop a command that needs no schema.
  if (url !== undefined) await registry?.endpoints();
  return { ...connection, schemas: { files, registry } };
}

/**
 * Falls back to `_schemas` when a registry from a config file does not work. Any other registry is kept, and fails on
 * first use.
 */
export async function usableRegistry(
  registry: RegistryConnection | undefined,
  { clock }: Pick<CommandContext, 'clock'>,
  warn: (text: string) => void,
): Promise<RegistryConnection | undefined> {
  if (registry?.isFromFile !== true) return registry;
  const { HttpSource } = await import('../../schema-registry/index.ts');
  const source = new HttpSource(registry, clock);
  try {
    await source.check();
    return registry;
  } catch (error) {
    warn(`${messageOf(error)}; schemas are taken from the topic _schemas instead`);
    return undefined;
  } finally {
    source.close();
  }
}

/** Loads the code for schemas. The first lookup connects. The caller closes the decoder. */
export async function openDecoder(
  configured: RegistryConnection | undefined,
  topicOptions: SchemasTopicOptions,
  { clock }: Pick<CommandContext, 'clock'>,
  warn: (text: string) => void,
): Promise<RecordDecoder> {
  const registry = await usableRegistry(configured, { clock }, warn);
  const { HttpSource, RecordDecoder: Decoder, TopicDecoder } = await import('../../schema-registry/index.ts');
  if (registry !== undefined) return new Decoder(new HttpSource(registry, clock));
  return new TopicDecoder(topicOptions, () => clock.monotonicMs());
}
