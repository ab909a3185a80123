/** Reads a compose file into plain values, as Docker understands its scalars and tags. */

import { TextError } from '../../../base/text/decode.ts';
import type { MapTree, Scalar, Tree } from '../../../base/text/tree.ts';
import { yamlTrees } from '../../../base/text/yaml-reader.ts';
import { atOnce } from '../../../base/waiting/steps.ts';
import { ClusterError } from '../../layout.ts';
import type { Reading } from './reading.ts';
import { plainScalar } from './scalars.ts';
import { isMap, mapOf, newMap, type YamlMap } from './yaml-values.ts';

export type Path = readonly string[];

/** One YAML document. A file may have several, which are merged like several files. */
export interface Layer {
  readonly path: string;
  readonly content: YamlMap;
  /** The key paths where it removes (`!reset`) or replaces (`!override`) the content of earlier layers. */
  readonly replaced: readonly Path[];
  /** The top-level keys whose values have an anchor. */
  readonly anchored: ReadonlySet<string>;
}

const REMOVED = Symbol('!reset');

/** Throws ClusterError with the file and the cause. */
export function readLayers(path: string, reading: Reading): Layer[] {
  const { text, encoding } = reading.text(path);
  if (encoding === 'Latin-1')
    reading.note({ text: `${path} is not UTF-8, which Docker rejects; it is read as Latin-1` });
  reading.countCharacters(text.length, path);
  const seenAnchors = new Set<Tree>();
  return treesOf(text, path).flatMap((tree) => {
    const layer = layerOf(tree, path, reading, seenAnchors);
    if (layer === undefined) reading.note({ text: `${path} has an empty YAML document, which Docker rejects` });
    return layer ?? [];
  });
}

function treesOf(text: string, path: string): Tree[] {
  try {
    return atOnce(yamlTrees(text, path));
  } catch (error) {
    throw error instanceof TextError ? new ClusterError(error.message, { cause: error }) : error;
  }
}

/** @param seenAnchors the values with an anchor that were read; a second visit comes from an alias */
function layerOf(root: Tree, path: string, reading: Reading, seenAnchors: Set<Tree>): Layer | undefined {
  const replaced: Path[] = [];
  const anchored = new Set<string>();
  const warn = ({ line }: Tree, text: string): void => reading.note({ text: `${path}, line ${line}: ${text}` });

  const readValue = (tree: Tree, at: Path): unknown => {
    const isReplacing = tree.tag === '!reset' || tree.tag === '!override';
    reading.countValues(isReplacing ? 1 + at.length : 1, path);
    if ('text' in tree) reading.countCharacters(tree.text.length, path);
    if (tree.anchor !== undefined && !seenAnchors.has(tree)) anchored.add(at[0] ?? '');
    if (tree.anchor !== undefined) seenAnchors.add(tree);
    const value =
      tree.kind === 'map' ? readMap(tree, at) : tree.kind === 'list' ? readList(tree.items, at) : scalarOf(tree);
    if (isReplacing) replaced.push(at);
    return tree.tag === '!reset' ? REMOVED : value;
  };

  const readList = (items: readonly Tree[], at: Path): unknown[] =>
    items.map((item, i) => readValue(item, [...at, `[${i}]`])).filter((value) => value !== REMOVED);

  // Docker removes a member with !reset before it merges, so the members as they are written count.
  const readMap = ({ written = [] }: MapTree, at: Path): YamlMap => {
    const [own, inherited] = [newMap(), newMap()];
    const firstMerge = written.find(({ merged }) => merged);
    for (const { key, value: tree, merged } of written) {
      reading.countCharacters(key.text.length, path);
      if (typeof scalarOf(key) !== 'string') warn(key, `Docker rejects the key ${key.text} without quotes`);
      if (merged && key !== firstMerge?.key) warn(key, 'Docker rejects a second << in a map; write <<: [*one, *other]');
      for (const source of merged ?? [])
        for (const [name, value] of Object.entries(mapOf(readValue(source, at))))
          if (!(name in inherited)) inherited[name] = value;
      const value = merged ? REMOVED : readValue(tree, [...at, key.text]);
      if (value !== REMOVED) own[key.text] = value;
    }
    return firstMerge ? Object.assign(inherited, own) : own;
  };

  const content = readValue(root, []);
  if (content === null) return undefined;
  if (!isMap(content)) throw new ClusterError(`${path} has no services: it must be a map`);
  return { path, content, replaced, anchored };
}

function scalarOf({ kind, tag = '', text }: Scalar): unknown {
  if (kind === 'binary') return Buffer.from(text, 'base64').toString();
  return kind === 'plain' || /^!(?:!(?:int|float|bool|null|timestamp))?$/.test(tag) ? plainScalar(text) : text;
}
