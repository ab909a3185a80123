/** Reads a compose file into plain values, as Docker understands its scalars and tags. */

import { runStepsSync } from '../../../common/base/async/steps.ts';
import { TextError } from '../../../common/base/text/decode.ts';
import type { DocumentTree, MapTree, ScalarTree } from '../../../common/base/text/tree.ts';
import { yamlTrees } from '../../../common/base/text/yaml-reader.ts';
import { ClusterError } from '../../cluster/layout.ts';
import type { ParseContext } from './parse-context.ts';
import { plainScalar } from './scalars.ts';
import { isMap, mapOf, newMap, type YamlMap } from './yaml-values.ts';

export type KeyPath = readonly string[];

/** One YAML document. A file may have several, which are merged like several files. */
export interface Layer {
  readonly path: string;
  readonly content: YamlMap;
  /** The key paths where it removes (`!reset`) or replaces (`!override`) the content of earlier layers. */
  readonly replaced: readonly KeyPath[];
  /** The top-level keys whose values have an anchor. */
  readonly anchored: ReadonlySet<string>;
}

const REMOVED = Symbol('!reset');

/** Throws ClusterError with the file and the cause. */
export function readLayers(path: string, context: ParseContext): Layer[] {
  const { text, encoding } = context.readText(path);
  if (encoding === 'Latin-1')
    context.report({ message: `${path} is not UTF-8, which Docker rejects; it is read as Latin-1` });
  context.countCharacters(text.length, path);
  const seenAnchors = new Set<DocumentTree>();
  return treesOf(text, path).flatMap((tree) => {
    const layer = layerOf(tree, path, context, seenAnchors);
    if (layer === undefined) context.report({ message: `${path} has an empty YAML document, which Docker rejects` });
    return layer ?? [];
  });
}

function treesOf(text: string, path: string): DocumentTree[] {
  try {
    return runStepsSync(yamlTrees(text, path));
  } catch (error) {
    throw error instanceof TextError ? new ClusterError(error.message, { cause: error }) : error;
  }
}

/** @param seenAnchors the values with an anchor that were read; a second visit comes from an alias */
function layerOf(
  root: DocumentTree,
  path: string,
  context: ParseContext,
  seenAnchors: Set<DocumentTree>,
): Layer | undefined {
  const replaced: KeyPath[] = [];
  const anchored = new Set<string>();
  const warn = ({ line }: DocumentTree, text: string): void =>
    context.report({ message: `${path}, line ${line}: ${text}` });

  const readValue = (tree: DocumentTree, keyPath: KeyPath): unknown => {
    const isReplacing = tree.tag === '!reset' || tree.tag === '!override';
    context.countValues(isReplacing ? 1 + keyPath.length : 1, path);
    if ('text' in tree) context.countCharacters(tree.text.length, path);
    if (tree.anchor !== undefined && !seenAnchors.has(tree)) anchored.add(keyPath[0] ?? '');
    if (tree.anchor !== undefined) seenAnchors.add(tree);
    const value =
      tree.kind === 'map'
        ? readMap(tree, keyPath)
        : tree.kind === 'list'
          ? readList(tree.items, keyPath)
          : scalarOf(tree);
    if (isReplacing) replaced.push(keyPath);
    return tree.tag === '!reset' ? REMOVED : value;
  };

  const readList = (items: readonly DocumentTree[], keyPath: KeyPath): unknown[] =>
    items.map((item, i) => readValue(item, [...keyPath, `[${i}]`])).filter((value) => value !== REMOVED);

  // Docker removes a member with !reset before it merges, so the members as they are written count.
  const readMap = ({ sourceMembers = [] }: MapTree, keyPath: KeyPath): YamlMap => {
    const [own, inherited] = [newMap(), newMap()];
    const firstMerge = sourceMembers.find(({ merged }) => merged);
    for (const { key, value: tree, merged } of sourceMembers) {
      context.countCharacters(key.text.length, path);
      if (typeof scalarOf(key) !== 'string') warn(key, `Docker rejects the key ${key.text} without quotes`);
      if (merged && key !== firstMerge?.key) warn(key, 'Docker rejects a second << in a map; write <<: [*one, *other]');
      for (const source of merged ?? [])
        for (const [name, value] of Object.entries(mapOf(readValue(source, keyPath))))
          if (!(name in inherited)) inherited[name] = value;
      const value = merged ? REMOVED : readValue(tree, [...keyPath, key.text]);
      if (value !== REMOVED) own[key.text] = value;
    }
    return firstMerge ? Object.assign(inherited, own) : own;
  };

  const content = readValue(root, []);
  if (content === null) return undefined;
  if (!isMap(content)) throw new ClusterError(`${path} has no services: it must be a map`);
  return { path, content, replaced, anchored };
}

function scalarOf({ kind, tag = '', text }: ScalarTree): unknown {
  if (kind === 'binary') return Buffer.from(text, 'base64').toString();
  return kind === 'plain' || /^!(?:!(?:int|float|bool|null|timestamp))?$/.test(tag) ? plainScalar(text) : text;
}
