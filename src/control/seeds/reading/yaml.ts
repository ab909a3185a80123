/** Reads YAML into a tree, with aliases and merge keys replaced. No scalar is converted, so `007` and `no` stay as they are. */
import { isAlias, isMap, isNode, isScalar, isSeq, type Node, type YAMLMap } from 'yaml';
import { messageOf } from '../../../base/errors.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { count } from '../../../base/text/counts.ts';
import { parseYaml } from '../../../cluster/compose/document/yaml-text.ts';
import { shown } from '../../options.ts';
import { MAX_DEPTH, type Member, type Scalar, seedError, type Tree } from './tree.ts';

const MAX_TEXT_LENGTH = 4 * 1024 * 1024;
const MAX_VALUES = 500_000;
const MAX_CHARACTERS = 32_000_000;
const STANDARD_TAG = 'tag:yaml.org,2002:';

/** The value of an anchor, and all that a copy of it costs. */
interface Anchored {
  readonly tree: Tree;
  readonly values: number;
  readonly characters: number;
  readonly depth: number;
}

class Converter {
  readonly #file: string | undefined;
  readonly #lineAt: (offset: number) => number;
  /** An anchor is undefined while its own value is read. */
  readonly #anchors = new Map<string, Anchored | undefined>();
  #values = 0;
  #characters = 0;
  #deepest = 0;

  constructor(file: string | undefined, lineAt: (offset: number) => number) {
    this.#file = file;
    this.#lineAt = lineAt;
  }

  /** @param line the line of a value that is left out */
  treeOf(node: unknown, depth: number, line: number): Tree {
    if (!isNode(node)) return { kind: 'plain', line, text: '' };
    const own = this.#lineAt(node.range?.[0] ?? 0);
    if (isAlias(node)) {
      const anchored = this.#anchors.get(node.source);
      if (anchored === undefined) throw this.#error(own, `: no whole anchor &${node.source} stands before this alias`);
      this.#count(anchored.values, anchored.characters, depth + anchored.depth, own);
      return anchored.tree;
    }
    if (node.anchor === undefined) return this.#ownTree(node, depth, own);
    const [values, characters, deepest] = [this.#values, this.#characters, this.#deepest];
    this.#anchors.set(node.anchor, undefined);
    this.#deepest = depth;
    const tree = this.#ownTree(node, depth, own);
    const cost = { values: this.#values - values, characters: this.#characters - characters };
    // An anchor of the same name within the value comes later, and wins.
    if (this.#anchors.get(node.anchor) === undefined)
      this.#anchors.set(node.anchor, { tree, ...cost, depth: this.#deepest - depth });
    this.#deepest = Math.max(deepest, this.#deepest);
    return tree;
  }

  #error(line: number, problem: string): KafkaError {
    return seedError({ file: this.#file, line, field: '' }, problem);
  }

  #count(values: number, characters: number, depth: number, line: number): void {
    this.#values += values;
    this.#characters += characters;
    this.#deepest = Math.max(this.#deepest, depth);
    if (depth > MAX_DEPTH) throw this.#error(line, `has more than ${MAX_DEPTH} levels`);
    if (this.#values <= MAX_VALUES && this.#characters <= MAX_CHARACTERS) return;
    const limits = `${count(MAX_VALUES)} values or ${count(MAX_CHARACTERS)} characters`;
    throw this.#error(line, `has more than ${limits} when its aliases are replaced`);
  }

  #ownTree(node: Node, depth: number, line: number): Tree {
    const text = isScalar(node) ? (node.source ?? '') : '';
    this.#count(1, text.length, depth, line);
    const tag = node.tag?.replace(STANDARD_TAG, '!!');
    const allowed = isMap(node) ? ['!!map'] : isSeq(node) ? ['!!seq'] : ['!!str', '!!binary'];
    if (tag !== undefined && !allowed.includes(tag))
      throw this.#error(line, `: the tag ${tag} has no meaning here; a text that begins with ! needs quotes`);
    if (isMap(node)) return { kind: 'map', line, members: this.#membersOf(node, depth + 1, line) };
    if (isSeq(node)) return { kind: 'list', line, items: node.items.map((item) => this.treeOf(item, depth + 1, line)) };
    const isPlain = tag === undefined && isScalar(node) && node.type === 'PLAIN';
    return { kind: tag === '!!binary' ? 'binary' : isPlain ? 'plain' : 'quoted', line, text };
  }

  #membersOf({ items }: YAMLMap, depth: number, line: number): Map<string, Member> {
    const members = new Map<string, Member>();
    const ownKeys = new Set<string>();
    for (const item of items) {
      const key = this.#keyOf(this.treeOf(item.key, depth, line));
      const value = this.treeOf(item.value, depth, key.line);
      if (ownKeys.has(key.text)) throw this.#error(key.line, `: the key ${shown(key.text)} is there twice`);
      ownKeys.add(key.text);
      if (key.kind !== 'plain' || key.text !== '<<') members.set(key.text, { key, value });
      else {
        for (const merged of value.kind === 'list' ? value.items : [value]) {
          if (merged.kind !== 'map') throw this.#error(key.line, ': << needs a map or a list of maps');
          for (const [name, member] of merged.members) if (!members.has(name)) members.set(name, member);
        }
      }
    }
    return members;
  }

  #keyOf(key: Tree): Scalar {
    if (key.kind === 'plain' || key.kind === 'quoted') return key;
    throw this.#error(key.line, ': a key must be a text; a value that begins with {{ needs quotes');
  }
}

function parsed(text: string, name: string): ReturnType<typeof parseYaml> {
  const remedy = 'put its records into a file of JSON lines, and name that in recordsFile';
  try {
    if (text.length > MAX_TEXT_LENGTH) throw new Error(`${name} has more than 4 MiB of YAML; ${remedy}`);
    return parseYaml(text, name);
  } catch (error) {
    throw new KafkaError('INVALID_REQUEST', messageOf(error));
  }
}

/** Throws KafkaError INVALID_REQUEST with the line. */
export function yamlTree(text: string, file: string | undefined): Tree {
  const { documents, lineOf } = parsed(text, file ?? 'the seed');
  const trees = documents.map(({ contents }) => new Converter(file, lineOf).treeOf(contents, 0, 1));
  const [first, second] = trees.filter((tree) => tree.kind !== 'plain' || tree.text !== '');
  if (second !== undefined) throw seedError({ file, line: second.line, field: '' }, 'must be one YAML document');
  return first ?? { kind: 'plain', line: 1, text: '' };
}
