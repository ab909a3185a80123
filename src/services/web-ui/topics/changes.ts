/** Parses the web UI's request bodies into plans for topic changes. */

import { planAlteration } from '../../../admin/operations/alter-topics.ts';
import { planTopicCreation } from '../../../admin/operations/create-topics.ts';
import type { AdminContext, ChangePlan, PlanItem } from '../../../admin/operations/outcome.ts';
import { HttpError } from '../../../http/route.ts';

type Body = Readonly<Record<string, unknown>>;

/** Plans a topic from a {@link NewTopic}. */
export function planNewTopic(context: AdminContext, body: Body): Promise<ChangePlan<PlanItem>> {
  const { name } = body;
  if (typeof name !== 'string' || name === '') throw new HttpError(400, 'a topic needs a name');
  const { configs } = configChange(body['configs'] ?? {});
  const [numPartitions, replicationFactor] = [countOf(body, 'partitionCount'), countOf(body, 'replicationFactor')];
  return planTopicCreation(context, [{ name, numPartitions, replicationFactor, configs }]);
}

export function planConfigs(context: AdminContext, name: string, body: Body): Promise<ChangePlan<PlanItem>> {
  return planAlteration(context, [name], configChange(body));
}

export function planPartitions(context: AdminContext, name: string, body: Body): Promise<ChangePlan<PlanItem>> {
  const partitions = countOf(body, 'count');
  if (partitions === undefined) throw new HttpError(400, 'count must be the new number of partitions');
  return planAlteration(context, [name], { partitions });
}

/** A count in a body; undefined when it is null or missing. */
function countOf(body: Body, field: string): number | undefined {
  const value = body[field] ?? undefined;
  if (value === undefined) return undefined;
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 1) return value;
  throw new HttpError(400, `${field} must be a whole number from 1 on, received ${JSON.stringify(value)}`);
}

/** Null resets a config to its default. */
function configChange(value: unknown): { configs: Map<string, string>; resetConfigs: string[] } {
  if (typeof value !== 'object' || value === null)
    throw new HttpError(400, 'configs must be an object of names and values');
  const [configs, resetConfigs] = [new Map<string, string>(), [] as string[]];
  for (const [name, text] of Object.entries(value as Body)) {
    if (text === null) resetConfigs.push(name);
    else if (typeof text === 'string') configs.set(name, text);
    else throw new HttpError(400, `the value of ${name} must be a text or null, received ${JSON.stringify(text)}`);
  }
  return { configs, resetConfigs };
}
