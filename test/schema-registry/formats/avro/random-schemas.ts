import type { Random } from '../../../../src/common/base/random.ts';

type Schema = string | Schema[] | { [attribute: string]: unknown };

const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'];

/**
 * Makes a random schema from few names, so that two of them are often compatible, or nearly. With `variation` it makes the
 * same schema for the same seed, but with some parts changed.
 */
export function randomSchema(base: Random, variation?: Random): Schema {
  return new SchemaMaker(base, variation).record('Root', 3);
}

class SchemaMaker {
  readonly #base: Random;
  readonly #variation: Random | undefined;
  /** The full names of the types that are defined already, by their names. */
  readonly #defined = new Map<string, string>();

  constructor(base: Random, variation?: Random) {
    this.#base = base;
    this.#variation = variation;
  }

  /** Draws from the base always, so that a change in one place does not change all that follows. */
  #int(bound: number): number {
    const drawn = this.#base.int(bound);
    return this.#variation !== undefined && this.#variation.int(20) === 0 ? this.#variation.int(bound) : drawn;
  }

  #pick<T>(items: readonly [T, ...T[]]): T {
    return items[this.#int(items.length)] ?? items[0];
  }

  record(name: string, depth: number): Schema {
    const fullName = this.#define(name);
    const names = ['a', 'b', 'c', 'd'].slice(0, 1 + this.#int(4));
    const fields = names.map((field) => {
      const type = this.#type(depth - 1);
      const hasDefault = this.#int(3) === 0;
      const isRenamed = this.#int(12) === 0;
      const aliases = this.#int(8) === 0 && !isRenamed ? { aliases: [`old_${field}`, 'z'] } : {};
      return { name: isRenamed ? `old_${field}` : field, type, ...(hasDefault ? defaultOf(type) : {}), ...aliases };
    });
    return { type: 'record', name: fullName, ...this.#aliases(), fields };
  }

  #define(name: string): string {
    const fullName = `${this.#pick(['n', 'n', 'm'])}.${name}`;
    this.#defined.set(name, fullName);
    return fullName;
  }

  #aliases(): { aliases?: string[] } {
    return this.#int(6) === 0 ? { aliases: [this.#pick(['R1', 'm.R2', 'n.E1', 'F1'])] } : {};
  }

  #type(depth: number): Schema {
    const kind = this.#int(depth > 0 ? 13 : 8);
    if (kind < 8) return PRIMITIVES[kind] ?? 'int';
    if (kind === 8) return { type: 'array', items: this.#type(depth - 1) };
    if (kind === 9) return { type: 'map', values: this.#type(depth - 1) };
    if (kind === 10) return this.#union(depth);
    return this.#named(depth);
  }

  #union(depth: number): Schema {
    const first = this.#int(8);
    const second = (first + 1 + this.#int(7)) % 8;
    const branches: Schema[] = [PRIMITIVES[first] ?? 'null', PRIMITIVES[second] ?? 'int'];
    if (this.#int(2) === 0) branches.push(this.#named(depth));
    return branches;
  }

  #named(depth: number): Schema {
    const kind = this.#pick(['Root', 'R', 'E', 'F']);
    const name = kind === 'Root' ? kind : `${kind}${1 + this.#int(2)}`;
    const defined = this.#defined.get(name);
    if (defined !== undefined) return defined;
    if (kind === 'R') return this.record(name, depth - 1);
    const fullName = this.#define(name);
    if (kind === 'F') return { type: 'fixed', name: fullName, ...this.#aliases(), size: 1 + this.#int(2) };
    const symbols = ['A', 'B', 'C'].slice(this.#int(2), 2 + this.#int(2));
    return {
      type: 'enum',
      name: fullName,
      ...this.#aliases(),
      symbols,
      ...(this.#int(4) === 0 ? { default: symbols[0] } : {}),
    };
  }
}

function defaultOf(type: Schema): { default?: unknown } {
  const kind = Array.isArray(type) ? type[0] : typeof type === 'string' ? type : String(type.type);
  if (kind === 'null') return { default: null };
  if (kind === 'boolean') return { default: true };
  if (kind === 'string' || kind === 'bytes') return { default: 'x' };
  if (kind === 'int' || kind === 'long' || kind === 'float' || kind === 'double') return { default: 1 };
  if (kind === 'array') return { default: [] };
  return kind === 'map' ? { default: {} } : {};
}
