import {
  arrayIn,
  checkVersion,
  type FileReadContext,
  fieldOf,
  longOf,
  objectOf,
  operationFailed,
  partitionIn,
  readJsonFile,
} from '../admin/json-file.ts';

/** One entry of an offset file. */
export interface Deletion {
  readonly topic: string;
  readonly partition: number;
  /** Records before this offset are deleted; -1 deletes all existing records. */
  readonly beforeOffset: number;
}

/** Reads an offset file. Throws JavaException with Kafka's texts. */
export function readOffsetFile(path: string, io: FileReadContext): Deletion[] {
  const document = readJsonFile(path, io, 'The input string is not a valid JSON');
  checkVersion(document);
  if (!document.has('partitions')) throw operationFailed('Missing partitions field');
  return arrayIn(document, 'partitions')
    .map(objectOf)
    .map((entry) => ({ ...partitionIn(entry), beforeOffset: longOf(fieldOf(entry, 'offset')) }));
}
