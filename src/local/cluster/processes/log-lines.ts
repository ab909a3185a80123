/** Makes the lines of a node's log human-readable. */

import { parseObject } from '../../../common/base/json-object.ts';
import { safeLine } from '../../../common/base/text/escape.ts';

/** The log has the ready event as JSON, because scripts and the launchers of earlier releases wait for it. */
export function isReadyEvent(line: string): boolean {
  return line.startsWith('{"event":"ready"');
}

/** Formats the ready event as text. Other lines stay as they are. */
export function readableLine(line: string): string {
  const event = isReadyEvent(line) ? parseObject(line) : undefined;
  if (event === undefined) return line;
  const { nodeId, bootstrapServers, clusterId, pid, dataDir } = event;
  const process = pid === undefined ? '' : `, process ${pid}`;
  return safeLine(`node ${nodeId} ready on ${bootstrapServers} (cluster ${clusterId}${process}, data in ${dataDir})`);
}
