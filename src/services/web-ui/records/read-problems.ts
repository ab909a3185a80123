/** Tells a client what is missing from its records. The browser uses this, too. */
import { damagedText, joinDamaged } from '../../../admin/inspect/damaged-offsets.ts';
import type { ReadProblems } from './api.ts';

/** Damage is permanent, so that of the earlier reads is added. Their other problems may be over. */
export function readProblems(latest: ReadProblems, earlier: ReadProblems = {}): ReadProblems {
  const { readError, offlineError } = latest;
  const ranges = joinDamaged([earlier.damaged ?? [], latest.damaged ?? []].flat());
  const damaged = ranges.length > 0 ? ranges : undefined;
  const texts = [damaged && `Skipped unreadable records: ${damagedText(damaged)}.`, offlineError, readError];
  return { error: texts.filter(Boolean).join(' ') || undefined, damaged, readError, offlineError };
}
