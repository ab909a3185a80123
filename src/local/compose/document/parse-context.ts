/**
 * The state of parsing one compose project: its files, its problems, and the limits that docs/reference/limits.md
 * states.
 */
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { formatCount } from '../../../common/base/text/counts.ts';
import { type DecodedText, decodeTextWithEncoding, readUserFile, TextError } from '../../../common/base/text/decode.ts';
import { MAX_DEPTH } from '../../../common/base/text/tree.ts';
import { MAX_CHARACTERS, MAX_VALUES } from '../../../common/base/text/yaml-syntax.ts';
import { ClusterError } from '../../cluster/layout.ts';

export const MAX_FILE_BYTES = 4 * 1024 * 1024;
const MAX_INCLUDED_FILES = 1000;

/** An error or warning that Docker would give, or a part of the file that ottla cannot treat as Docker does. */
export interface ComposeProblem {
  readonly message: string;
  /** The message without the name of the file, if it starts with one. */
  readonly text?: string;
  /** The service that has the problem; undefined for one of the whole project. */
  readonly service?: string | undefined;
  /** True when ignoring the problem would change the service. The start fails if ottla runs this service. */
  readonly isFatal?: boolean;
  /** True when the problem does not count while the profiles of the service are not active. */
  readonly needsActiveService?: boolean;
}

/** Truncates and quotes user input for a message. */
export function excerpt(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}...` : text);
}

export function nestingError(location: string, subject: string): ClusterError {
  return new ClusterError(`${location}: ${subject} nested more than ${MAX_DEPTH} levels deep`);
}

export class ParseContext {
  readonly fileSystem: FileSystem;
  /** The names of all variables that the files refer to. */
  readonly usedVariables = new Set<string>();
  readonly #problems = new Map<string, ComposeProblem>();
  readonly #earlyProblems: { path: string; service: string | undefined; text: string }[] = [];
  /** Each file is read once, because it may be a pipe. */
  readonly #texts: Map<string, DecodedText>;
  #valueCount = 0;
  #characterCount = 0;
  #includedFileCount = 0;

  constructor(fileSystem: FileSystem, texts = new Map<string, DecodedText>()) {
    this.fileSystem = fileSystem;
    this.#texts = texts;
  }

  /** A context with the same files, but with its own problems and limits. */
  fork(): ParseContext {
    return new ParseContext(this.fileSystem, this.#texts);
  }

  get problems(): ComposeProblem[] {
    const problems = [...this.#problems.values()];
    const known = new Set(problems.map(({ message, text }) => text ?? message));
    for (const { path, service, text } of this.#earlyProblems)
      if (known.size < known.add(text).size) problems.push({ message: `${path}: ${text}`, service });
    return problems;
  }

  /**
   * Reports what Docker rejects in one file, even if a later file replaces it. It is a warning, and is left out when the
   * merged project has the same problem.
   */
  reportEarly(path: string, service: string | undefined, text: string): void {
    this.#earlyProblems.push({ path, service, text });
  }

  report(problem: ComposeProblem): void {
    this.#problems.set(`${problem.service} ${problem.message}`, problem);
  }

  /** Reads a file. Throws ClusterError whose cause is a TextError. */
  readText(path: string): DecodedText {
    try {
      const read = () => readUserFile(path, { maxBytes: MAX_FILE_BYTES, fileSystem: this.fileSystem });
      const decoded = this.#texts.get(path) ?? decodeTextWithEncoding(read(), { name: path, invalidUtf8: 'latin1' });
      this.#texts.set(path, decoded);
      return decoded;
    } catch (error) {
      if (!(error instanceof TextError)) throw error;
      const message = error.problem === 'missing' ? `there is no file ${path}` : error.message;
      throw new ClusterError(message, { cause: error });
    }
  }

  /** Throws ClusterError beyond the limit. So do the other two methods that count. */
  countValues(added: number, location: string): void {
    this.#valueCount += added;
    if (this.#valueCount <= MAX_VALUES) return;
    throw new ClusterError(
      `${location}: the project has more than ${formatCount(MAX_VALUES)} values, counting each use of an alias, extends, include and env_file`,
    );
  }

  countCharacters(added: number, location: string): void {
    this.#characterCount += added;
    if (this.#characterCount <= MAX_CHARACTERS) return;
    throw new ClusterError(
      `${location}: the project has more than ${formatCount(MAX_CHARACTERS)} characters when its variables and aliases are replaced`,
    );
  }

  countIncludedFile(location: string): void {
    if (++this.#includedFileCount > MAX_INCLUDED_FILES)
      throw new ClusterError(`${location}: the project includes more than ${MAX_INCLUDED_FILES} files`);
  }
}
