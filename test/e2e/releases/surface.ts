/**
 * The public surface of a package: named entries, each with a set of words. `flags ottla serve` has the words `--port=` and
 * `--tls`, where `=` marks a flag that takes a value. `type ottla Broker` has the members, with `?` after an optional one.
 * `json …` and `route …` have the paths of fields with their types; a path without a type was null or empty.
 */
const WIDTH = 140;

export class Surface {
  readonly #entries = new Map<string, Set<string>>();

  get names(): string[] {
    return [...this.#entries.keys()];
  }

  add(name: string, words: Iterable<string>): void {
    this.#entries.set(name, new Set([...(this.#entries.get(name) ?? []), ...words]));
  }

  has(name: string, word: string): boolean {
    return this.#entries.get(name)?.has(word) ?? false;
  }

  addAll(other: Surface): void {
    for (const [name, words] of other.#entries) this.add(name, words);
  }

  /** The parts of this surface that `newer` lacks, each as `name` or `name: word`. */
  missingIn(newer: Surface): string[] {
    return [...this.#entries].flatMap(([name, words]) => {
      const found = newer.#entries.get(name);
      if (found === undefined) return [name];
      const offered = [...found];
      const hasFields = /^(?:json|route) /.test(name);
      return [...words]
        .filter((word) => !found.has(word) && !(hasFields && offered.some((other) => fills(other, word))))
        .map((word) => `${name}: ${word}`);
    });
  }

  /** A line with the name of each entry, then indented lines with its words. */
  toString(): string {
    const lines: string[] = [];
    for (const name of [...this.#entries.keys()].sort()) {
      lines.push(name);
      let line = '';
      for (const word of [...(this.#entries.get(name) ?? [])].sort()) {
        if (line !== '' && line.length + word.length > WIDTH) {
          lines.push(line);
          line = '';
        }
        line += line === '' ? `  ${word}` : ` ${word}`;
      }
      if (line !== '') lines.push(line);
    }
    return `${lines.join('\n')}\n`;
  }

  static parse(text: string): Surface {
    const surface = new Surface();
    for (const entry of text.trim().split(/\n(?! )/)) {
      const [name = '', ...lines] = entry.split('\n');
      surface.add(name, lines.join(' ').match(/\S+/g) ?? []);
    }
    return surface;
  }
}

/** True when `offered` is a value in a field that was recorded as null or empty. */
function fills(offered: string, recorded: string): boolean {
  return offered.startsWith(recorded) && /^[:.[]/.test(offered.slice(recorded.length));
}

/** The paths of all fields of a JSON value, such as `nodes[].id:number`. */
export function fieldsOf(value: unknown): string[] {
  const visit = (inner: unknown, path: string): string[] => {
    if (inner === null) return [path];
    if (typeof inner !== 'object') return [`${path}:${typeof inner}`];
    const children = Object.entries(inner).flatMap(([key, child]) =>
      visit(child, Array.isArray(inner) ? `${path}[]` : `${path}${path === '' ? '' : '.'}${encodeURI(key)}`),
    );
    return children.length > 0 ? children : [Array.isArray(inner) ? `${path}[]` : path];
  };
  return visit(value, '').filter((path) => path !== '');
}
