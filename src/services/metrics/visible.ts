/**
 * Filters out the series about resources that a user may not describe. It goes by labels, so it also covers new
 * metrics.
 */

import type { TimeSlicer } from '../../common/base/async/time-slicer.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { CLUSTER_NAME, type ResourceType } from '../../common/protocol/acls.ts';
import { operationBit, type Permissions } from '../../common/security/acls/authorizer.ts';

/** The labels that name a resource, in ottla's metrics and in those that clients send. */
const RESOURCE_LABELS: ReadonlyMap<string, ResourceType> = new Map([
  ['topic', 'TOPIC'],
  ['consumergroup', 'GROUP'],
  ['group', 'GROUP'],
  ['group_id', 'GROUP'],
  ['transactional_id', 'TRANSACTIONAL_ID'],
]);
const LABEL = /\b(\w+)="((?:[^"\\]|\\.)*)"/g;
const LINES_PER_YIELD_CHECK = 256;

export async function visibleMetrics(
  content: Buffer,
  permissions: Permissions,
  timeSlicer: TimeSlicer,
): Promise<string> {
  const canDescribeQuotas =
    (permissions.authorizedOperations('CLUSTER', CLUSTER_NAME) & operationBit('DESCRIBE_CONFIGS')) !== 0;
  const allowed = new Map<string, boolean>();
  const isAllowed = ([label, name = '', value = '']: RegExpMatchArray): boolean =>
    getOrInsert(allowed, label, () => {
      if (name === 'quota') return canDescribeQuotas;
      const type = RESOURCE_LABELS.get(name);
      const resource = value.replaceAll(/\\(.)/g, (_, character: string) => (character === 'n' ? '\n' : character));
      return type === undefined || (permissions.authorizedOperations(type, resource) & operationBit('DESCRIBE')) !== 0;
    });
  const visibleLines: string[] = [];
  for (const [i, line] of content.toString().split('\n').entries()) {
    if (i % LINES_PER_YIELD_CHECK === 0 && timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
    if (line.startsWith('#') || [...line.matchAll(LABEL)].every(isAllowed)) visibleLines.push(line);
  }
  return visibleLines.join('\n');
}
