/** The reader of YAML. It replaces aliases and merge keys, and converts no scalar, so `007` and `no` stay as they are. */

import { isAlias, isMap, isNode, isScalar, isSeq, type Node, type YAMLMap, type YAMLSeq } from 'yaml';
import { StepBudget, type Steps } from '../async/steps.ts';
import { type DocumentTree, isNull, MAX_DEPTH, type MapTree, type MapTreeEntry, tooDeepError } from './tree.ts';
import { invalidYaml, MAX_CHARACTERS, MAX_VALUES, type ParsedYaml, parseYaml, tooLarge } from './yaml-syntax.ts';

const VALUES_PER_STEP = 1000;

/** The value of an anchor, and the size that each alias of it counts against the limits. */
interface Anchored {
  readonly tree: DocumentTree;
  readonly values: number;
  readonly characters: number;
  readonly depth: number;
}

/**
 * Returns a tree for each document. The limits count each use of an alias, so a caller may walk the whole tree. Throws
 * TextError.
 * @param check called once for each value in the source
 * @param chunkLength lets a test split short texts into chunks
 */
export function* yamlTrees(
  text: string,
  name: string,
  check: (tree: DocumentTree) => void = () => {},
  chunkLength?: number,
): Steps<DocumentTree[]> {
  const parsed = yield* parseYaml(text, name, chunkLength);
  const builder = new TreeBuilder(name, parsed, check);
  const trees: DocumentTree[] = [];
  for (const { contents } of parsed.documents) trees.push(yield* builder.treeOf(contents, 0, 1));
  return trees;
}

class TreeBuilder {
  readonly #name: string;
  readonly #parsed: ParsedYaml;
  readonly #budget = new StepBudget(VALUES_PER_STEP);
  readonly #check: (tree: DocumentTree) => void;
  /** An anchor is undefined while its own value is read. */
  readonly #anchors = new Map<string, Anchored | undefined>();
  #values = 0;
  #characters = 0;
  /** The deepest level that was reached within the innermost open anchor. */
  #deepest = 0;

  constructor(name: string, parsed: ParsedYaml, check: (tree: DocumentTree) => void) {
    this.#name = name;
    this.#parsed = parsed;
    this.#check = check;
  }

  /** @param outerLine the line of a value that is left out */
  *treeOf(node: unknown, depth: number, outerLine: number): Steps<DocumentTree> {
    if (this.#budget.shouldYield()) yield;
    if (!isNode(node)) return { kind: 'plain', line: outerLine, text: '' };
    const line = this.#parsed.lineOf(node.range?.[0] ?? 0);
    if (isAlias(node)) return this.#aliasedTree(node.source, depth, line);
    if (node.anchor === undefined) return yield* this.#buildTree(node, depth, line);
    const [values, characters, deepest] = [this.#values, this.#characters, this.#deepest];
    this.#anchors.set(node.anchor, undefined);
    this.#deepest = depth;
    const tree = yield* this.#buildTree(node, depth, line);
    const cost = { values: this.#values - values, characters: this.#characters - characters };
    // An anchor of the same name within the value comes later, and wins.
    if (this.#anchors.get(node.anchor) === undefined)
      this.#anchors.set(node.anchor, { tree, ...cost, depth: this.#deepest - depth });
    this.#deepest = Math.max(deepest, this.#deepest);
    return tree;
  }

  #aliasedTree(anchor: string, depth: number, line: number): DocumentTree {
    const anchored = this.#anchors.get(anchor);
    if (!this.#anchors.has(anchor))
      throw invalidYaml(this.#name, line, `no anchor &${anchor} stands before this alias`);
    if (anchored === undefined) throw invalidYaml(this.#name, line, `the anchor &${anchor} contains itself`);
    this.#count(anchored.values, anchored.characters, depth + anchored.depth);
    return anchored.tree;
  }

  #count(values: number, characters: number, depth: number): void {
    this.#values += values;
    this.#characters += characters;
    this.#deepest = Math.max(this.#deepest, depth);
    if (depth > MAX_DEPTH) throw tooDeepError(this.#name);
    if (this.#values > MAX_VALUES) throw tooLarge(this.#name, 'values');
    if (this.#characters > MAX_CHARACTERS) throw tooLarge(this.#name, 'characters');
  }

  *#buildTree(node: Node, depth: number, line: number): Steps<DocumentTree> {
    const text = isScalar(node) ? (node.source ?? '') : '';
    this.#count(1, text.length, depth);
    const props = { line, tag: node.tag?.replace('tag:yaml.org,2002:', '!!'), anchor: node.anchor };
    const isPlain = props.tag === undefined && isScalar(node) && node.type === 'PLAIN';
    const tree: DocumentTree = isMap(node)
      ? { kind: 'map', ...props, ...(yield* this.#membersOf(node, depth + 1, line)) }
      : isSeq(node)
        ? { kind: 'list', ...props, items: yield* this.#itemsOf(node, depth + 1, line) }
        : { kind: props.tag === '!!binary' ? 'binary' : isPlain ? 'plain' : 'quoted', ...props, text };
    this.#check(tree);
    return tree;
  }

  *#itemsOf(list: YAMLSeq, depth: number, line: number): Steps<DocumentTree[]> {
    const trees: DocumentTree[] = [];
    for (const { items } of this.#parsed.chunksOf(list))
      for (const item of items) trees.push(yield* this.treeOf(item, depth, line));
    return trees;
  }

  /** The map's own keys win, then those of the first merged map. */
  *#membersOf(map: YAMLMap, depth: number, line: number): Steps<Pick<MapTree, 'members' | 'sourceMembers'>> {
    const members = new Map<string, MapTreeEntry>();
    const ownKeys = new Set<string>();
    const sourceMembers: MapTreeEntry[] = [];
    for (const { items } of this.#parsed.chunksOf(map)) {
      for (const item of items) {
        // A key does not count as a value.
        this.#values--;
        const key = yield* this.treeOf(item.key, depth, line);
        if (key.kind !== 'plain' && key.kind !== 'quoted')
          throw invalidYaml(this.#name, key.line, 'a key must be a string; a value that begins with {{ needs quotes');
        sourceMembers.push(
          this.#add({ key, value: yield* this.treeOf(item.value, depth, key.line) }, members, ownKeys),
        );
      }
    }
    return { members, sourceMembers };
  }

  /** Returns the member as it is written. */
  #add(member: MapTreeEntry, members: Map<string, MapTreeEntry>, ownKeys: Set<string>): MapTreeEntry {
    const { key, value } = member;
    if (key.text === '<<' && (key.kind === 'plain' || key.tag === '!!merge')) {
      const merged = this.#mapsIn(value, key.line);
      for (const map of merged) for (const [name, other] of map.members) members.set(name, members.get(name) ?? other);
      return { key, value, merged };
    }
    if (ownKeys.has(key.text))
      throw invalidYaml(this.#name, key.line, `the key ${JSON.stringify(key.text.slice(0, 80))} is duplicated`);
    ownKeys.add(key.text);
    members.set(key.text, member);
    return member;
  }

  #mapsIn(tree: DocumentTree, line: number): MapTree[] {
    if (tree.kind === 'list') return tree.items.flatMap((item) => this.#mapsIn(item, line));
    if (tree.kind === 'map') return [tree];
    if (isNull(tree)) return [];
    throw invalidYaml(this.#name, line, '<< needs a map or a list of maps');
  }
}
