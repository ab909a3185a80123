import { counted } from '../../../base/text/counts.ts';
import { checkFields } from '../../../control/call.ts';
import { CALLS, type ResultOf } from '../../../control/calls.ts';
import { answerOf } from '../../../control/groups/status.ts';
import { waitForGroup } from '../../../control/groups/wait.ts';
import { recordListing, type StoredRecordJson } from '../../../control/records/json.ts';
import { recordPieces, waitAndCount } from '../../../control/records/read.ts';
import type { Session } from '../../../control/session.ts';
import { timeoutOf } from '../../../control/waiting.ts';
import { leftOutSentences } from '../../../inspect/account/messages.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { printResult, type Result } from '../../framework/render.ts';
import { sendCall } from '../control/send-call.ts';
import { withLocalSession } from './local-session.ts';

export interface WaitOptions {
  readonly topic?: string;
  readonly count?: number;
  readonly group?: string;
  readonly members?: number;
  readonly lag?: number;
  readonly fault?: number;
  readonly hits?: number;
  /** The timeout in ms. */
  readonly timeout: number;
}

export type WaitJson = { records: StoredRecordJson[] } | ReturnType<typeof answerOf> | ResultOf<'waitForHits'>;

async function groupResult(session: Session, options: WaitOptions): Promise<Result<WaitJson>> {
  const { group = '', members, lag, timeout: timeoutMs } = options;
  checkFields('waitForGroup', CALLS.waitForGroup.fields, { group, members, lag, timeoutMs });
  const expected = { ...(members !== undefined && { members }), ...(lag !== undefined && { lag }) };
  const look = await waitForGroup(session, group, expected, timeoutOf({ timeoutMs }));
  const lagText = lag === undefined ? '' : `, and a lag of ${lag === 0 ? '0' : `at most ${lag}`}`;
  const state = `the group ${group} has ${counted(look.status.members, 'member')}${lagText}`;
  const leftOut = look.group === undefined ? [] : leftOutSentences(look.group);
  return { json: answerOf(look), text: leftOut.length === 0 ? state : `${state}. ${leftOut.join(' ')}` };
}

export async function wait(options: WaitOptions, io: CommandContext): Promise<Result<WaitJson>> {
  const { topic, count = 1, group, fault: id, hits = 1, timeout: timeoutMs } = options;
  if (group !== undefined) return withLocalSession(io, (session) => groupResult(session, options));
  if (id !== undefined) {
    const json = await sendCall('waitForHits', { id, hits, timeoutMs }, io);
    return { json, text: `fault ${id} has ${counted(json.hits, 'hit')}` };
  }
  if (topic === undefined) throw usageError('missing --topic, --group or --fault');
  return withLocalSession(io, async (session) => {
    checkFields('records', CALLS.records.fields, { topic, count, timeoutMs });
    if (io.output === 'text')
      return { text: `${topic} has ${counted(await waitAndCount(session, topic, { count, timeoutMs }), 'record')}` };
    // The records are read while they are printed, so the session must still be open.
    const listing = await recordListing(recordPieces(session, { topic, count, timeoutMs }));
    return { exitCode: await printResult(io, { jsonPieces: listing.texts('  ') }) };
  });
}
