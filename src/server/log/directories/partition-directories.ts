import { INTERNAL_TOPICS, METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import { type DirectoryLimits, MAX_NAME_LENGTH } from '../../../common/base/system/files/directory-limits.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';

/** The characters that a directory's name gains when its log is moved or deleted: `.<32 digits>-delete`. */
const SUFFIX_LENGTH = 40;
const LONGEST_FILE = '00000000000000000000.timeindex.cleaned.deleted';

/**
 * Why the file system cannot hold the partition's directory, regardless of existing directories; undefined when it can.
 */
export function directoryProblem(limits: DirectoryLimits, topic: string, partition: number): string | undefined {
  const name = partitionName(topic, partition);
  const device = limits.deviceOf(name);
  if (device !== undefined) return `its directory would be ${name}, which Windows reserves for the device ${device}`;
  const lowerCase = topic.toLowerCase();
  if (lowerCase !== topic && (lowerCase === METADATA_TOPIC || INTERNAL_TOPICS.has(lowerCase)) && limits.ignoresCase) {
    return `the file system of ${limits.path} is case-insensitive, so it would share its directories with the topic '${lowerCase}'`;
  }
  // A suffixed name is truncated to the maximum name length.
  const length = Math.max(name.length, Math.min(MAX_NAME_LENGTH, name.length + SUFFIX_LENGTH));
  const excess = length + 1 + LONGEST_FILE.length - limits.maxPathLength;
  if (excess > 0) {
    return `the paths of the files of partition ${partition} in ${limits.path} would be too long for this system, by ${excess}; use a shorter name or a shorter data directory`;
  }
  if (length <= limits.maxNameLength) return undefined;
  return `the directory of partition ${partition} needs a name of up to ${length} characters, and the disk of ${limits.path} allows ${limits.maxNameLength}`;
}

/** The reason why a partition cannot get its directory now; undefined when it can. */
export function newDirectoryProblem(limits: DirectoryLimits, topic: string, partition: number): string | undefined {
  const problem = directoryProblem(limits, topic, partition);
  if (problem !== undefined) return problem;
  const other = limits.ignoresCase ? limits.caseVariantOf(partitionName(topic, partition)) : undefined;
  if (other === undefined) return undefined;
  return `the file system of ${limits.path} is case-insensitive, and the directory ${other} belongs to another topic; delete one of the two topics with its records, or use a case-sensitive file system`;
}
