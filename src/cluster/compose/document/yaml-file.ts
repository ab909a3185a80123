/** Reads a compose file into plain values, with aliases and merge keys replaced. */
import { type Alias, isAlias, isMap as isMapNode, isNode, isScalar, isSeq, type Node, type YAMLMap } from 'yaml';
import { ClusterError } from '../../layout.ts';
import { excerpt, MAX_DEPTH, type Reading, tooDeep } from './reading.ts';
import { plainScalar } from './scalars.ts';
import { parseYaml } from './yaml-text.ts';
import { isMap, itemsOf, newMap, textOf, type YamlMap } from './yaml-values.ts';

export type Path = readonly string[];

/** One YAML document. A file may have several, which are merged like several files. */
export interface Layer {
  readonly path: string;
  /** Aliases share their values, so this must not be changed. */
  readonly content: YamlMap;
  /** The places where it removes (`!reset`) or replaces (`!override`) the content below it. */
  readonly replaced: readonly Path[];
  /** The top-level keys whose values have an anchor. */
  readonly anchored: ReadonlySet<string>;
}

/** The value of an anchor, which its aliases share, and all that a copy of it would cost. */
interface Anchored {
  readonly value: unknown;
  readonly values: number;
  readonly characters: number;
  readonly depth: number;
  /** The places of tags within the value. */
  readonly replaced: readonly Path[];
}

const STANDARD_TAG = 'tag:yaml.org,2002:';
const REMOVED = Symbol('!reset');

/** Throws ClusterError with the file and the cause. */
export function readLayers(path: string, reading: Reading): Layer[] {
  const { text, encoding } = reading.text(path);
  if (encoding === 'Latin-1')
    reading.note({ text: `${path} is not UTF-8, which Docker refuses; it is read as Latin-1` });
  reading.countCharacters(text.length, path);
  const { documents, lineOf } = parseYaml(text, path);
  const converter = new Converter(path, reading, lineOf);
  return documents.flatMap(({ contents }) => {
    const layer = converter.layerOf(contents);
    if (layer === undefined) reading.note({ text: `${path} has an empty YAML document, which Docker refuses` });
    return layer ?? [];
  });
}

class Converter {
  readonly #path: string;
  readonly #reading: Reading;
  readonly #lineOf: (offset: number) => number;
  /** An anchor is undefined while its own value is being read. */
  readonly #anchors = new Map<string, Anchored | undefined>();
  readonly #keys: string[] = [];
  /** The deepest level that was reached within the innermost open anchor. */
  #deepest = 0;
  #replaced: Path[] = [];
  #anchored = new Set<string>();

  constructor(path: string, reading: Reading, lineOf: (offset: number) => number) {
    this.#path = path;
    this.#reading = reading;
    this.#lineOf = lineOf;
  }

  layerOf(root: unknown): Layer | undefined {
    this.#replaced = [];
    this.#anchored = new Set();
    const content = this.#valueOf(root);
    if (content === null) return undefined;
    if (!isMap(content)) throw new ClusterError(`${this.#path} has no services: it must be a map`);
    return { path: this.#path, content, replaced: this.#replaced, anchored: this.#anchored };
  }

  #valueOf(node: unknown): unknown {
    if (!isNode(node)) return null;
    if (isAlias(node)) return this.#aliasValue(node);
    return node.anchor === undefined ? this.#ownValue(node) : this.#anchoredValue(node, node.anchor);
  }

  #ownValue(node: Node): unknown {
    this.#count(1, 0, 0);
    const value = isMapNode(node) ? this.#mapValue(node) : isSeq(node) ? this.#listValue(node.items) : scalarOf(node);
    if (typeof value === 'string') this.#count(0, value.length, 0);
    if (node.tag === '!reset' || node.tag === '!override') this.#replace([]);
    return node.tag === '!reset' ? REMOVED : value;
  }

  #anchoredValue(node: Node, anchor: string): unknown {
    const [before, tags, deepest, level] = [
      this.#reading.counted,
      this.#replaced.length,
      this.#deepest,
      this.#keys.length,
    ];
    this.#anchors.set(anchor, undefined);
    this.#anchored.add(this.#keys[0] ?? '');
    this.#deepest = level;
    const value = this.#ownValue(node);
    const { values, characters } = this.#reading.counted;
    const replaced = this.#replaced.slice(tags).map((path) => path.slice(level));
    const cost = { values: values - before.values, characters: characters - before.characters };
    // An anchor of the same name within the value comes later, and wins.
    if (this.#anchors.get(anchor) === undefined)
      this.#anchors.set(anchor, { value, ...cost, depth: this.#deepest - level, replaced });
    this.#deepest = Math.max(deepest, this.#deepest);
    return value;
  }

  #aliasValue(alias: Alias): unknown {
    const { source } = alias;
    const anchored = this.#anchors.get(source);
    if (!this.#anchors.has(source)) throw this.#invalid(alias, `no anchor &${source} stands before this alias`);
    if (anchored === undefined) throw this.#invalid(alias, `the anchor &${source} contains itself`);
    this.#count(anchored.values, anchored.characters, anchored.depth);
    for (const path of anchored.replaced) this.#replace(path);
    return anchored.value;
  }

  #count(values: number, characters: number, depth: number): void {
    this.#reading.countValues(values, this.#path);
    this.#reading.countCharacters(characters, this.#path);
    this.#deepest = Math.max(this.#deepest, this.#keys.length + depth);
    if (this.#deepest > MAX_DEPTH) throw tooDeep(this.#path);
  }

  #replace(inside: Path): void {
    this.#count(this.#keys.length + inside.length, 0, 0);
    this.#replaced.push([...this.#keys, ...inside]);
  }

  #listValue(items: readonly unknown[]): unknown[] {
    return items.map((item, i) => this.#valueAt(`[${i}]`, item)).filter((value) => value !== REMOVED);
  }

  #valueAt(key: string, node: unknown): unknown {
    this.#keys.push(key);
    const value = this.#valueOf(node);
    this.#keys.pop();
    return value;
  }

  #mapValue({ items }: YAMLMap): YamlMap {
    const map = newMap();
    const seen = new Set<string>();
    const merged: YamlMap[] = [];
    for (const { key: keyNode, value: node } of items) {
      const key = this.#keyOf(keyNode);
      const isMerge = key === '<<' && isScalar(keyNode) && keyNode.type === 'PLAIN';
      if (seen.has(key) && !isMerge) throw this.#invalid(keyNode, `the key ${excerpt(key)} is there twice`);
      if (seen.has(key)) this.#warn(keyNode, 'Docker refuses a second << in a map; write <<: [*one, *other]');
      seen.add(key);
      if (isMerge) {
        const sources = isSeq(node) && node.anchor === undefined ? node.items : [node];
        for (const source of sources.flatMap((item) => itemsOf(this.#valueOf(item)))) {
          if (!isMap(source)) throw this.#invalid(keyNode, '<< needs a map or a list of maps');
          merged.push(source);
        }
      } else {
        const value = this.#valueAt(key, node);
        if (value !== REMOVED) map[key] = value;
      }
    }
    if (merged.length === 0) return map;
    // The map's own keys win, then those of the first source.
    const all = newMap();
    for (const source of merged) for (const key in source) if (!(key in all)) all[key] = source[key];
    return Object.assign(all, map);
  }

  #keyOf(node: unknown): string {
    if (isScalar(node) && node.anchor === undefined) {
      const key = textOf(node.value);
      this.#reading.countCharacters(key.length, this.#path);
      if (typeof scalarOf(node) !== 'string') this.#warn(node, `Docker refuses the key ${key} without quotes`);
      return key;
    }
    const key = this.#valueOf(node);
    if (typeof key === 'object' || key === REMOVED) throw this.#invalid(node, 'a key must be a text');
    return String(key);
  }

  #line(node: unknown): string {
    return `line ${this.#lineOf((isNode(node) && node.range?.[0]) || 0)}`;
  }

  #warn(node: unknown, text: string): void {
    this.#reading.note({ text: `${this.#path}, ${this.#line(node)}: ${text}` });
  }

  #invalid(node: unknown, why: string): ClusterError {
    return new ClusterError(`${this.#path} is not valid YAML: ${this.#line(node)}: ${why}`);
  }
}

function scalarOf(node: Node): unknown {
  if (!isScalar(node)) return null;
  const text = node.source ?? textOf(node.value);
  if (node.tag === undefined) return node.type === 'PLAIN' ? plainScalar(text) : text;
  const tag = node.tag.replace(STANDARD_TAG, '');
  if (tag === 'binary') return Buffer.from(text, 'base64').toString();
  return /^(?:int|float|bool|null|timestamp|!)$/.test(tag) ? plainScalar(text) : text;
}
