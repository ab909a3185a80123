import { InvalidArgumentError, type Option } from 'commander';
import { usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { integerInRange, notEmpty } from '../../framework/options/values.ts';
import { collectNotEmpty } from '../../serde/options.ts';
import { formatOption } from '../admin/options.ts';

export interface RegistryUrlOptions {
  readonly schemaRegistry?: string;
}

export interface SchemaVersionOptions extends RegistryUrlOptions {
  readonly version?: number | 'latest';
  /** rpk's name for `version`. */
  readonly schemaVersion?: number | 'latest';
}

export interface SchemaFileCliOptions extends RegistryUrlOptions {
  readonly type?: 'AVRO' | 'JSON' | 'PROTOBUF';
  readonly importPath?: readonly string[];
  /** rpk's way to give the file. */
  readonly schema?: string;
}

export const registryOptions = (): Option[] => [
  option('--schema-registry <url>', "Schema registry (default: the profile's, or that of the broker)", notEmpty),
  formatOption(),
];

function versionNumber(text: string): number | 'latest' {
  return text === 'latest' ? text : integerInRange(1, 0x7fffffff)(text);
}

export const versionOptions = (help: string): Option[] => [
  option('--version <n>', help, versionNumber),
  option('--schema-version <n>', undefined, versionNumber).conflicts('version'),
];

function schemaType(text: string): SchemaFileCliOptions['type'] {
  if (/^avro$/i.test(text)) return 'AVRO';
  if (/^proto(?:buf)?$/i.test(text)) return 'PROTOBUF';
  if (/^json(?:[-_]?schema)?$/i.test(text)) return 'JSON';
  throw new InvalidArgumentError('It must be avro, protobuf or json.');
}

export const fileOptions = (): Option[] => [
  option('--type <schema-type>', 'avro, protobuf or json (default: by extension or content)', schemaType),
  option('--import-path <directory>', 'Directory with imported files; repeatable', collectNotEmpty),
  option('--schema <file>', undefined, notEmpty),
  ...registryOptions(),
];

export const FILE_ARGUMENTS = {
  '<subject>': 'Subject, such as orders-value for the values of the topic orders',
  '[file]': 'An .avsc, .proto or JSON Schema file; - is stdin',
};

export function requireSubject(subject: string | undefined): string {
  if (subject === undefined || subject.trim() === '') throw usageError('the subject is empty');
  return subject;
}
