import { valueSpan } from '../../../client/consumer/fetched-record.ts';
import { safeText } from '../../../common/base/text/escape.ts';
import { LINE_FEED } from '../../../common/base/text/lines/ascii.ts';
import { schemaHeader } from '../../../schema-registry/serde/wire-format.ts';
import { JsonLineWriter } from '../../records/json-line.ts';
import type { OutputBuffer } from '../../records/output-buffer.ts';
import type { DisplayRecord } from '../../records/record-source.ts';

/** Prints records in one of the formats of `ottla consume`. */
export interface RecordPrinter {
  print(record: DisplayRecord, output: OutputBuffer): void;
}

const NULL_LINE = Buffer.from('null\n');

/** Prints only the values, byte for byte, one per line; for other programs. */
export const valuePrinter: RecordPrinter = {
  print(record, output) {
    const { buffer, start, length } = valueSpan(record);
    if (length < 0) output.write(NULL_LINE);
    else output.writeSliceAndByte(buffer, start, start + length, LINE_FEED);
  },
};

const DECODED_FIELDS = [
  ['key', 'decodedKey'],
  ['value', 'decodedValue'],
] as const;
const LINE_ENDS = /[\r\n]+/g;

/**
 * Prints each record as a line of JSON, which `ottla produce --input json` can read. Keys and values are always
 * included as raw bytes. Decoded content goes into separate fields, because re-encoding it may give different bytes.
 * The original bytes are repeated next to the schema, so that they survive an edit of the record and preserve what JSON
 * cannot represent.
 */
export class JsonRecordPrinter implements RecordPrinter {
  readonly #writer = new JsonLineWriter();

  print(record: DisplayRecord, output: OutputBuffer): void {
    const { encoded } = record;
    if (encoded === undefined) this.#writer.begin(record, output);
    else {
      const stored = { key: encoded.key?.bytes ?? record.key, value: encoded.value?.bytes ?? record.value };
      this.#writer.begin({ ...record, ...stored }, output);
      output.writeText(safeText(decodedJsonFields(record)));
    }
    this.#writer.end(output);
  }
}

function decodedJsonFields({ encoded, headers }: DisplayRecord): string {
  let fields = '';
  for (const [part, name] of DECODED_FIELDS) {
    const found = encoded?.[part];
    if (found === undefined) continue;
    const { json = '', schemaId: id, guid, type, message } = found.schema;
    const header = headers.findLast(({ key }) => key === schemaHeader(part))?.value;
    const original = (header ? Buffer.concat([header, found.bytes]) : found.bytes).toString('base64');
    const schema = JSON.stringify({ id, guid, type, message, original });
    // The JSON is not parsed, because JavaScript would round large numbers. Its newlines are only whitespace between
    // values.
    fields += `,"${part}Schema":${schema},"${name}":${json.replace(LINE_ENDS, ' ')}`;
  }
  return fields;
}
