import type { NodeApiVersions } from '../../../client/admin/cluster/cluster.ts';
import { javaMessageOf } from '../../java/errors.ts';
import { KNOWN_APIS } from './known-apis.ts';

/** The version ranges that a node supports, by API key. */
type NodeVersionRanges = Exclude<NodeApiVersions['versions'], Error>;

/** One API of a node, formatted for printing. */
export interface PrintedApi {
  readonly key: number;
  /** `UNKNOWN` for an API key that Kafka 4.4 does not have. */
  readonly name: string;
  /** `0 to 13`, a single number, or `UNSUPPORTED`. */
  readonly versions: string;
  /** `13`, `node too new` or `node too old`; empty when the request type is unknown. */
  readonly usable: string;
}

function printedApi(key: number, ranges: NodeVersionRanges): PrintedApi {
  const known = KNOWN_APIS.get(key);
  const name = known?.name ?? 'UNKNOWN';
  const range = ranges.get(key);
  if (range === undefined) return { key, name, versions: 'UNSUPPORTED', usable: '' };
  const { minVersion, maxVersion } = range;
  const versions = minVersion === maxVersion ? String(minVersion) : `${minVersion} to ${maxVersion}`;
  if (known === undefined) return { key, name, versions, usable: '' };
  if (known.latestVersion < minVersion) return { key, name, versions, usable: 'node too new' };
  if (maxVersion < known.oldestVersion) return { key, name, versions, usable: 'node too old' };
  return { key, name, versions, usable: String(Math.min(known.latestVersion, maxVersion)) };
}

/** All APIs of a node, plus the client APIs that it lacks, sorted by API key. */
export function apiVersionsOf(ranges: NodeVersionRanges): PrintedApi[] {
  const unsupported = [...KNOWN_APIS].filter(([key, { isForClients }]) => isForClients && !ranges.has(key));
  const keys = [...ranges.keys(), ...unsupported.map(([key]) => key)].sort((a, b) => a - b);
  return keys.map((key) => printedApi(key, ranges));
}

export function nodeText({ host, port, id, rack }: NodeApiVersions['node']): string {
  return `${host}:${port} (id: ${id} rack: ${rack ?? 'null'} isFenced: false)`;
}

export function nodeVersionsJson({ node, versions }: NodeApiVersions): unknown {
  return versions instanceof Error ? { node, error: versions.message } : { node, apis: apiVersionsOf(versions) };
}

/** The lines that Kafka's tools print for a node. */
export function nodeVersionsText({ node, versions: ranges }: NodeApiVersions): string {
  if (ranges instanceof Error) return `${nodeText(node)} -> ERROR: ${javaMessageOf(ranges)}\n`;
  const lines = apiVersionsOf(ranges).map(({ key, name, versions, usable }) => {
    const usableText = usable === '' ? '' : /^\d+$/.test(usable) ? ` [usable: ${usable}]` : ` [unusable: ${usable}]`;
    return `${name}(${key}): ${versions}${usableText}`;
  });
  return `${nodeText(node)} -> (\n\t${lines.join(',\n\t')}\n)\n`;
}
