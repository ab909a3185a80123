/** The entry point for schema files. It loads neither the registry's routes nor its store. */

import { readAvroSchema } from './sources/avro-files.ts';
import { readProtoSchema } from './sources/proto-files.ts';
import { BEGINS_AS_JSON, checkIsSchema, readSchemaText, type SchemaFileOptions } from './sources/schema-files.ts';
import type { FileSchema } from './sources/source.ts';

export { decodeWithSchemaFile } from './serde/file-records.ts';

/**
 * Reads a `.proto` or `.avsc` file. With another extension, JSON content is read as Avro. Throws Error and TextError.
 */
export function readSchemaFile(options: SchemaFileOptions): FileSchema {
  const source = readSchemaText(options.path, options.cwd);
  checkIsSchema(source);
  const isAvro = /\.avsc$/i.test(options.path) || (!/\.proto$/i.test(options.path) && BEGINS_AS_JSON.test(source.text));
  return isAvro ? readAvroSchema(source, options) : readProtoSchema(source, options);
}
