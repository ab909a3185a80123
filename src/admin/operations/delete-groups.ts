/** Deletes groups of any type, with their offsets. */

import { deleteGroups } from '../../client/admin/groups/group-changes.ts';
import { includesOperation } from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import { successfulResults } from '../../client/results.ts';
import { OFFSETS_TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { nameText } from '../inspect/format.ts';
import { type DescribedGroup, describeGroups, isGroupTypeMismatch } from '../inspect/groups.ts';
import { activeGroupError, removeDeadMembers } from './active-groups.ts';
import { authorizationError, fetchTopics, filterResponsiveIsr } from './cluster-checks.ts';
import type { DeletionReport } from './delete-topics.ts';
import { type AdminContext, type ChangePlan, type PlanItem, rejectAllIfInvalid, resourceReport } from './outcome.ts';
import { executeStep, type ProbeOptions } from './step.ts';

/** True for the description of a group that does not exist. Brokers before Kafka 4.0 call such a group dead. */
export function isMissingGroup(described: DescribedGroup | KafkaError | undefined): boolean {
  return described instanceof KafkaError ? isGroupTypeMismatch(described) : described?.state === 'Dead';
}

/** True when all in-sync replicas of __consumer_offsets respond, or when ACLs hide that topic. */
async function isOffsetsIsrResponsive(client: KafkaClient, requestOptions: ProbeOptions): Promise<boolean> {
  const { partitions = [] } = (await fetchTopics(client, [OFFSETS_TOPIC], requestOptions)).get(OFFSETS_TOPIC) ?? {};
  const all = partitions.map((_, partition) => ({ topic: OFFSETS_TOPIC, partition }));
  return (await filterResponsiveIsr(client, all, requestOptions)).length === all.length;
}

interface GroupDeletion extends PlanItem {
  /** True for a group that does not exist, and so gets no request. */
  readonly isMissing?: true;
}

/** Plans the deletion of groups that the caller has checked. */
export function planCheckedGroupDeletion(
  context: AdminContext,
  items: readonly GroupDeletion[],
  ifExists: boolean,
): ChangePlan<GroupDeletion, DeletionReport> {
  const { client } = context;
  const keys = items.flatMap(({ name, isMissing }) => (isMissing ? [] : name));
  const apply = async (): Promise<DeletionReport[]> => {
    const results =
      rejectAllIfInvalid(items) ??
      (await executeStep(context, {
        keys,
        send: (options) => deleteGroups(client, keys, options),
        async findApplied(ids, requestOptions) {
          const described = await describeGroups(client, ids, requestOptions);
          const missing = ids.filter((id) => isMissingGroup(described.get(id)));
          return missing.length > 0 && (await isOffsetsIsrResponsive(client, requestOptions)) ? missing : [];
        },
      }));
    return items.map(({ name }) => {
      const result = results.get(name);
      const wasMissing =
        result === undefined ||
        (ifExists && result.outcome !== 'done' && result.cause.errorName === 'GROUP_ID_NOT_FOUND');
      return {
        ...resourceReport(context, 'group', name, 'deleted', wasMissing ? { outcome: 'done' } : result),
        wasMissing,
      };
    });
  };
  return { items, apply };
}

/**
 * Plans the deletion of groups. Throws KafkaError when one is missing, or has members that are not dead.
 * @param ifExists true when a missing group counts as done
 */
export async function planGroupDeletion(
  context: AdminContext,
  ids: readonly string[],
  ifExists = false,
): Promise<ChangePlan<GroupDeletion, DeletionReport>> {
  const described = await describeGroups(context.client, ids, { includeAuthorizedOperations: ids.length > 1 });
  const itemOf = async (name: string, group: DescribedGroup | KafkaError): Promise<GroupDeletion> => {
    if (isMissingGroup(group)) {
      if (ifExists) return { name, isMissing: true };
      throw new KafkaError('GROUP_ID_NOT_FOUND', `there is no group ${nameText(name)}`);
    }
    const denied = {
      name,
      validationError: authorizationError('GROUP_AUTHORIZATION_FAILED', 'Delete', `group ${nameText(name)}`),
    };
    if (group instanceof KafkaError) {
      // Delete includes Describe.
      if (group.errorName === 'GROUP_AUTHORIZATION_FAILED') return denied;
      throw group;
    }
    const error = await activeGroupError(context, group);
    if (error !== undefined) throw error;
    return includesOperation(group.authorizedOperations ?? -1, 'DELETE') ? { name } : denied;
  };
  const items: GroupDeletion[] = [];
  for (const [name, group] of described) items.push(await itemOf(name, group));
  const apply = async (): Promise<DeletionReport[]> => {
    const groups = items.some(({ validationError }) => validationError) ? [] : successfulResults(described).values();
    const errors = new Map<string, KafkaError | undefined>();
    for (const group of groups) {
      errors.set(group.groupId, await removeDeadMembers(context, group));
      if (errors.get(group.groupId) !== undefined) break;
    }
    const checked = items.map((item) => ({ validationError: errors.get(item.name), ...item }));
    return planCheckedGroupDeletion(context, checked, ifExists).apply();
  };
  return { items, apply };
}
