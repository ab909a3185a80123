/** Reads the schema files of users. An error names the file and the line. */

import { statSync } from 'node:fs';
import { isAbsolute, relative, resolve } from 'node:path';
import { attempt } from '../../base/errors.ts';
import { readTextFile } from '../../base/text/decode.ts';
import { InvalidSchemaError, MAX_TEXT_LENGTH } from '../types.ts';

export interface FileChoice {
  readonly path: string;
  /** The name of the type to use, with or without its package or namespace. */
  readonly message: string | undefined;
  /** The option that gives `message`, for errors. */
  readonly messageOption: string;
  /** The folders that are searched first for imports and named types. */
  readonly importFolders: readonly string[];
  readonly cwd: string;
  readonly onRemark: (text: string) => void;
}

export interface SchemaText {
  /** The path for messages. */
  readonly name: string;
  /** The absolute path. */
  readonly path: string;
  readonly text: string;
}

const MAX_LISTED = 20;

/** Throws TextError. Comments of old files may be in Latin-1, and old editors end lines with a carriage return. */
export function readSchemaText(path: string, cwd: string, name = path): SchemaText {
  const text = readTextFile(path, { cwd, name, maxBytes: 2 * MAX_TEXT_LENGTH, invalidUtf8: 'latin1' });
  return { name, path: resolve(cwd, path), text: text.replaceAll(/\r\n?/g, '\n') };
}

/** Reads a file that another one needs. Messages show its path from the working folder, unless the user's own path is absolute. */
export function readNeededText(path: string, choice: FileChoice): SchemaText {
  return readSchemaText(path, choice.cwd, isAbsolute(choice.path) ? path : relative(choice.cwd, path));
}

export function isFile(path: string): boolean {
  return attempt(() => statSync(path).isFile()) === true;
}

/** The lines of the declarations in some files. */
export class Lines {
  readonly #places = new Map<object, { readonly file: SchemaText; readonly line: () => number }>();

  set(declaration: object, file: SchemaText, line: () => number): void {
    this.#places.set(declaration, { file, line });
  }

  /** Gives a declaration the place of the one that it was made from. */
  copy(declaration: object, from: object): void {
    const place = this.#places.get(from);
    if (place !== undefined) this.#places.set(declaration, place);
  }

  /** A place such as `order.proto, line 3`. A culprit without a line is at the start of `file`. */
  placeOf(culprit: object | undefined, file: SchemaText): string {
    const place = culprit && this.#places.get(culprit);
    const line = place?.line() ?? lineAt(file.text, Math.max(file.text.search(/\S/), 0));
    return `${(place?.file ?? file).name}, line ${line}`;
  }

  /** Does some work on a file, and puts the place in front of its InvalidSchemaError. */
  checking<T>(file: SchemaText, work: () => T): T {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof InvalidSchemaError)) throw error;
      throw new Error(`${this.placeOf(error.culprit, file)}: ${shortened(error.message)}`);
    }
  }
}

export function lineAt(text: string, position: number): number {
  return text.slice(0, position).split('\n').length;
}

/** The parsers quote whole declarations. */
function shortened(message: string): string {
  return message.length > 300 ? `${message.slice(0, 300)}...` : message;
}

export function listed(names: readonly string[]): string {
  return `${names.slice(0, MAX_LISTED).join(', ')}${names.length > MAX_LISTED ? ', ...' : ''}`;
}

/**
 * Finds a type by its full name, or by an end of it that no other type has. Throws Error.
 * @param own the full names of the file's own types, which come before those of other files
 */
export function findTypeName(
  name: string,
  own: readonly string[],
  others: readonly string[],
  choice: FileChoice,
): string {
  const exact = [...own, ...others].find((fullName) => fullName === name.replace(/^\./, ''));
  if (exact !== undefined) return exact;
  const alike = [own, others]
    .map((names) => names.filter((one) => one.endsWith(`.${name}`)))
    .find(({ length }) => length > 0);
  // `Order` means the type of that name at the top, also when another type has an `Order` within it.
  const found = alike?.filter((one) => !own.includes(one.slice(0, -name.length - 1)));
  const [only, second] = found?.length === 1 ? found : (alike ?? []);
  if (only !== undefined && second === undefined) return only;
  const known = alike ?? (own.length > 0 ? own : others);
  const problem = `${choice.path} has ${alike === undefined ? 'no' : 'more than one'} type ${JSON.stringify(name)}`;
  throw new Error(known.length === 0 ? problem : `${problem}; ${choice.messageOption} can be ${listed(known)}`);
}
