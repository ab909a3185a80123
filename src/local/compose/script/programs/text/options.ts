/** Parses a command line as GNU's getopt does, and rejects any option that the tool has not listed. */
import { reject } from '../../bash/rejected-forms.ts';

export class Options {
  readonly operands: string[] = [];
  /** In the order given, each under its first name. */
  readonly given: [name: string, value: string][] = [];
  readonly #tool: string;

  /**
   * @param known such as `n,quiet e,expression= i,in-place?`. `=` takes a value, and `?` only an attached one.
   * @param endsAtOperand is true when the options must come first
   */
  constructor(tool: string, args: readonly string[], known: string, endsAtOperand = false) {
    this.#tool = tool;
    const rest = [...args];
    const entries = known.split(/\s+/).map((entry) => ({ names: entry.replace(/[=?]$/, '').split(','), entry }));
    for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
      if (arg === '--' || !/^-./s.test(arg)) {
        if (arg !== '--') this.operands.push(arg);
        if (arg === '--' || endsAtOperand) this.operands.push(...rest.splice(0));
        continue;
      }
      const [, long, short] = /^--([^=]{2,})(?:=|$)|^-(.)/s.exec(arg) ?? [];
      const name = long ?? short ?? '';
      const { names, entry } = entries.find(({ names }) => names.includes(name)) ?? this.reject(arg);
      const tail = arg.slice(name.length + (long ? 3 : 1));
      const isSeparate = entry.endsWith('=') && tail === '' && !(long && arg.endsWith('='));
      if (!/[=?]$/.test(entry) && tail !== '') long ? this.reject(arg) : rest.unshift(`-${tail}`);
      this.given.push([names[0] ?? '', isSeparate ? (rest.shift() ?? this.reject(arg)) : tail]);
    }
  }

  has(...names: string[]): boolean {
    return this.given.some(([name]) => names.includes(name));
  }

  all(name: string): string[] {
    return this.given.flatMap(([each, value]) => (each === name ? value : []));
  }

  get(name: string): string | undefined {
    return this.all(name).at(-1);
  }

  /** The one of these that was given last. */
  last(...names: string[]): string | undefined {
    return this.given.findLast(([name]) => names.includes(name))?.[0];
  }

  count(name: string): number | undefined {
    const value = this.get(name);
    return value === undefined ? value : /^\d+$/.test(value) ? Number(value) : this.reject(`-${name} ${value}`);
  }

  reject(found: string): never {
    return reject('option', `${this.#tool} ${found}`);
  }
}
