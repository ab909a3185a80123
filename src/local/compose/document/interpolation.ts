import { MAX_DEPTH } from '../../../common/base/text/tree.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { excerpt, nestingError, type ParseContext } from './parse-context.ts';
import { isMap, newMap } from './yaml-values.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Returns the value of a variable; undefined when it is not set. */
export type VariableLookup = (name: string) => string | undefined;

export function lookupIn(variables: Environment): VariableLookup {
  // `${constructor}` must not find the method of an object.
  return (name) => (typeof variables[name] === 'string' ? variables[name] : undefined);
}

/** A variable with invalid syntax, or a required one that is not set. */
export class VariableError extends ClusterError {}

const VARIABLE = /\$(?:(\$)|([A-Za-z_]\w*)|\{(?:([A-Za-z_]\w*)(\}|:?[-?+]))?)/g;

/**
 * Replaces `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME-default}`, `${NAME:+alternative}`, `${NAME+alternative}`,
 * `${NAME:?message}` and `${NAME?message}`; `$$` is a dollar sign. The text after an operator may contain variables too.
 * The methods throw ClusterError that names the file.
 */
export class Interpolation {
  readonly #lookup: VariableLookup;
  readonly #path: string;
  readonly #context: ParseContext;
  readonly #service: string | undefined;

  /** `service` is given for the `env_file` of a service. */
  constructor(lookup: VariableLookup, path: string, context: ParseContext, service?: string) {
    this.#lookup = lookup;
    this.#path = path;
    this.#context = context;
    this.#service = service;
  }

  /** Returns a copy of a YAML value with the variables in all its strings replaced. Keys are unchanged. */
  interpolateValue(value: unknown): unknown {
    if (typeof value === 'string') return this.interpolate(value);
    if (Array.isArray(value)) return value.map((item) => this.interpolateValue(item));
    return isMap(value)
      ? newMap(Object.entries(value).map(([key, item]) => [key, this.interpolateValue(item)]))
      : value;
  }

  interpolate(text: string, depth = 0): string {
    if (depth > MAX_DEPTH) throw nestingError(this.#path, 'variables are');
    let result = '';
    for (let position = 0; ;) {
      VARIABLE.lastIndex = position;
      const match = VARIABLE.exec(text);
      if (match === null) return result + text.slice(position);
      const [token, dollar, plain, name = plain, operator = '}'] = match;
      result += text.slice(position, match.index);
      position = match.index + token.length;
      if (dollar !== undefined) {
        result += '$';
      } else if (name === undefined) {
        throw this.#syntaxError(text.slice(match.index));
      } else if (operator === '}') {
        result += this.#valueOf(name) ?? this.#unset(name);
      } else {
        const end = this.#endOfBraces(text, match.index);
        result += this.#withOperator(name, operator, text.slice(position, end), depth + 1);
        position = end + 1;
      }
    }
  }

  #valueOf(name: string): string | undefined {
    const value = this.#lookup(name);
    this.#context.usedVariables.add(name);
    this.#context.countCharacters(value?.length ?? 0, this.#path);
    return value;
  }

  #unset(name: string): string {
    this.#warn(`the variable ${name} is not set, so it is empty; a dollar sign is written $$`);
    return '';
  }

  #warn(text: string): void {
    this.#context.report({ message: `${this.#path}: ${text}`, service: this.#service, needsActiveService: true });
  }

  #withOperator(name: string, operator: string, word: string, depth: number): string {
    const value = this.#valueOf(name);
    const isSet = value !== undefined && !(operator.startsWith(':') && value === '');
    if (operator.endsWith('+')) return isSet ? this.interpolate(word, depth) : '';
    if (isSet) return value;
    if (!operator.endsWith('?')) return this.interpolate(word, depth);
    const detail = word === '' ? '' : `: ${this.interpolate(word, depth)}`;
    throw new VariableError(`${this.#path}: the variable ${name} must be set${detail}`);
  }

  /**
   * Finds the brace that closes a variable, as Docker does: all braces count, but none right after an opening one. When they
   * do not add up, the last one of the line closes it.
   */
  #endOfBraces(text: string, dollar: number): number {
    let [depth, last] = [0, -1];
    let isInFirstLine = true;
    for (
      let position = dollar + 1;
      position < text.length && !(text[position] === '\n' && last >= 0 && isInFirstLine);
      position++
    ) {
      if (text[position] === '\n') isInFirstLine = false;
      if (text[position] === '{') depth++;
      if (text[position] === '}') last = position;
      if (text[position] === '{' && text[position + 1] === '}') last = ++position;
      else if (text[position] === '{' && text[position + 1] === '{') position++;
      else if (text[position] === '}' && --depth === 0) break;
    }
    if (last < 0) throw this.#syntaxError(text.slice(dollar));
    if (!isInFirstLine) this.#warn(`Docker rejects a line break in ${excerpt(text.slice(dollar, last))}`);
    return last;
  }

  #syntaxError(text: string): VariableError {
    const [snippet = text] = /^[^}]*\}/.exec(text) ?? [];
    return new VariableError(`${this.#path}: ${excerpt(snippet)} is not a variable; a dollar sign is written $$`);
  }
}
