import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { messageOf } from '../../../common/base/errors.ts';
import type { RecordCursor } from '../../../common/records/record-cursor.ts';
import {
  decodeMetadataRecord,
  metadataRecordSchema,
  printedRecordType,
} from '../../../server/metadata/metadata-record.ts';
import { JavaException } from '../../java/errors.ts';
import { coordinatorParser, type MessageParseResult, type MessageParser } from '../formatters/coordinator-parser.ts';
import { schemaJson } from '../formatters/schema-json.ts';
import type { DumpCommandLine } from './options.ts';

type Decoder = (bytes: Buffer) => string;

const DECODERS: Readonly<Record<string, Decoder>> = {
  'org.apache.kafka.tools.api.StringDecoder': (bytes) => bytes.toString('utf8'),
  'org.apache.kafka.tools.api.IntegerDecoder': (bytes) => String(requireSize(4, bytes).readInt32BE(0)),
  'org.apache.kafka.tools.api.LongDecoder': (bytes) => String(requireSize(8, bytes).readBigInt64BE(0)),
  // Java prints the identity of the array, which is useless. The bytes themselves are printed instead.
  'org.apache.kafka.tools.api.DefaultDecoder': (bytes) => bytes.toString('hex'),
};

function requireSize(size: number, bytes: Buffer): Buffer {
  if (bytes.length >= size) return bytes;
  throw new JavaException('java.nio.BufferUnderflowException', '');
}

function decoderOf(className: string | undefined): Decoder {
  const decoder = Object.hasOwn(DECODERS, className ?? '') ? DECODERS[className ?? ''] : undefined;
  if (decoder === undefined) throw new JavaException('java.lang.RuntimeException', 'Failed to load decoder class');
  return decoder;
}

function metadataParser(cursor: RecordCursor): MessageParseResult {
  try {
    const record = decodeMetadataRecord(cursor.value() ?? EMPTY_BUFFER);
    const data = schemaJson(metadataRecordSchema(record.type), record.version, record.body);
    return { value: `{"type":"${printedRecordType(record.type)}","version":${record.version},"data":${data}}` };
  } catch (error) {
    return { value: `Error at ${cursor.offset}, skipping. ${messageOf(error)}` };
  }
}

// Remote log metadata is written by a plug-in that ottla does not have, so there is nothing to decode.
function remoteMetadataParser(cursor: RecordCursor): MessageParseResult {
  return { value: `Error at offset ${cursor.offset}, skipping. Remote log metadata cannot be read by this tool.` };
}

function plainParser(line: DumpCommandLine): MessageParser {
  const decodeValue = decoderOf(line.valueOf('value-decoder-class'));
  const decodeKey = decoderOf(line.valueOf('key-decoder-class'));
  return (cursor) => {
    const key = cursor.key();
    const value = cursor.value();
    return {
      key: key === null ? undefined : decodeKey(key),
      value: value === null ? undefined : decodeValue(value),
    };
  };
}

/** The parser for the given options. Throws JavaException for an unknown decoder class. */
export function messageParser(line: DumpCommandLine): MessageParser {
  if (line.has('offsets-decoder')) return coordinatorParser('group');
  if (line.has('transaction-log-decoder')) return coordinatorParser('transaction');
  if (line.has('cluster-metadata-decoder')) return metadataParser;
  if (line.has('remote-log-metadata-decoder')) return remoteMetadataParser;
  if (line.has('share-group-state-decoder')) return coordinatorParser('share');
  return plainParser(line);
}
