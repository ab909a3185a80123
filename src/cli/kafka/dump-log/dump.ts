import { basename } from 'node:path';
import type { CommandContext } from '../../framework/context.ts';
import { DumpErrors } from './dump-errors.ts';
import { dumpOffsetIndex, dumpTimeIndex } from './indexes.ts';
import { dumpLog } from './log-file.ts';
import type { DumpCommandLine, DumpOptions } from './options.ts';
import { messageParser } from './parsers.ts';
import { dumpProducerSnapshot, dumpTransactionIndex } from './state-files.ts';

const CONTENT_OPTIONS = [
  'print-data-log',
  'offsets-decoder',
  'transaction-log-decoder',
  'cluster-metadata-decoder',
  'remote-log-metadata-decoder',
  'value-decoder-class',
  'key-decoder-class',
  'share-group-state-decoder',
] as const;

function optionsOf(line: DumpCommandLine): DumpOptions {
  const printsContents = CONTENT_OPTIONS.some((option) => line.has(option));
  return {
    printsContents,
    printsRecords: printsContents || line.has('deep-iteration'),
    skipsRecordMetadata: line.has('skip-record-metadata'),
    maxBytes: line.integerOf('max-bytes') ?? 0x7fffffff,
    maxMessageSize: line.integerOf('max-message-size') ?? 0,
    sanityOnly: line.has('index-sanity-check'),
    verifyOnly: line.has('verify-index-only'),
  };
}

/** Dumps every file of `--files`, then prints the problems that were found. Throws JavaException where Kafka's tool stops. */
export async function dumpFiles(line: DumpCommandLine, io: CommandContext): Promise<number> {
  const errors = new DumpErrors();
  for (const file of (line.valueOf('files') ?? '').split(',')) {
    io.stdout.write(`Dumping ${file}\n`);
    // The options are read here, because Kafka's tool only checks the numbers when it reads a file.
    const options = optionsOf(line);
    const name = basename(file);
    const suffix = name.includes('.') ? name.slice(name.lastIndexOf('.')) : '';
    switch (suffix) {
      case '.log':
      case '.checkpoint':
        await dumpLog(file, options, messageParser(line), errors, io);
        break;
      case '.index':
        dumpOffsetIndex(file, options, errors, io);
        break;
      case '.timeindex':
        dumpTimeIndex(file, options, errors, io);
        break;
      case '.snapshot':
        dumpProducerSnapshot(file, io);
        break;
      case '.txnindex':
        dumpTransactionIndex(file, io);
        break;
      default:
        io.stderr.write(`Ignoring unknown file ${file}\n`);
    }
  }
  errors.print(io);
  return 0;
}
