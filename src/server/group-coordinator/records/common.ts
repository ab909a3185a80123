/** The schemas that consumer, share and streams groups each have, under their own name and record type. */
import { data, int32, int64, string } from '../../../common/protocol/schema.ts';

export function groupKey(name: string, recordType: number) {
  return data(name, recordType, '0', 'none', () => ({ groupId: string('0') }));
}

export function memberKey(name: string, recordType: number) {
  return data(name, recordType, '0', 'none', () => ({ groupId: string('0'), memberId: string('0') }));
}

export function assignmentEpochValue(name: string, recordType: number) {
  return data(name, recordType, '0', '0+', () => ({
    assignmentEpoch: int32('0+'),
    assignmentTimestamp: int64('0+', { tag: 0, ignorable: true }),
  }));
}
