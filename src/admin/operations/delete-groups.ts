/** Deletes groups of any type, with their offsets. */

import { deleteGroups } from '../../client/admin/groups/group-changes.ts';
import { includesOperation } from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import { OFFSETS_TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { plural, pluralize } from '../../common/base/text/counts.ts';
import { formatList, nameText } from '../inspect/format.ts';
import { type DescribedGroup, describeGroups, isGroupTypeMismatch } from '../inspect/groups.ts';
import { authorizationError, fetchTopics, filterResponsiveIsr } from './cluster-checks.ts';
import type { DeletionReport } from './delete-topics.ts';
import { type AdminContext, type ChangePlan, type PlanItem, rejectAllIfInvalid, resourceReport } from './outcome.ts';
import { executeStep, type ProbeOptions } from './step.ts';

/** The error for a change of a group that has members: they would overwrite its offsets. Undefined for a group without members. */
export function activeGroupError({ groupId, members }: DescribedGroup): KafkaError | undefined {
  if (members.length === 0) return undefined;
  const clients = formatList([...new Set(members.map(({ clientId }) => clientId))], nameText);
  const problem = `group ${nameText(groupId)} has ${pluralize(members.length, 'member')} (${clients})`;
  const hint = `Stop ${plural(members.length, 'it', 'them')} first.`;
  return new KafkaError('NON_EMPTY_GROUP', `${problem}, so nothing was changed. ${hint}`);
}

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
 * Plans the deletion of groups. Throws KafkaError when one is missing or has members.
 * @param ifExists true when a missing group counts as done
 */
export async function planGroupDeletion(
  context: AdminContext,
  ids: readonly string[],
  ifExists = false,
): Promise<ChangePlan<GroupDeletion, DeletionReport>> {
  const described = await describeGroups(context.client, ids, { includeAuthorizedOperations: ids.length > 1 });
  const items = Array.from(described, ([name, group]): GroupDeletion => {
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
    const error = activeGroupError(group);
    if (error !== undefined) throw error;
    return includesOperation(group.authorizedOperations ?? -1, 'DELETE') ? { name } : denied;
  });
  return planCheckedGroupDeletion(context, items, ifExists);
}
