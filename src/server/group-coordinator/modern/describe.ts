import { memoize } from '../../../common/base/once-per-key.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type { ShardContext } from '../shard-context.ts';

/** Describes each group of a request. A group whose partition does not serve requests here gets that error. */
export function describeEach<D extends object>(
  runtime: { stateFor(groupId: string): ShardContext },
  groupIds: readonly string[],
  describe: (ctx: ShardContext, groupId: string) => D,
): (D | { groupId: string; errorCode: number })[] {
  return groupIds.map(
    memoize((groupId: string) => {
      if (groupId === '') return { groupId, errorCode: ErrorCode.INVALID_GROUP_ID };
      try {
        return describe(runtime.stateFor(groupId), groupId);
      } catch (error) {
        return { groupId, errorCode: errorCodeOf(error) };
      }
    }),
  );
}
