import { unconsumedRecordMessages } from '../../../admin/inspect/consumption/messages.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { checkFields } from '../../../services/test-api/call.ts';
import { CALLS, type ResultOf } from '../../../services/test-api/calls.ts';
import { toGroupWaitJson } from '../../../services/test-api/groups/status.ts';
import { waitForGroup } from '../../../services/test-api/groups/wait.ts';
import { type StoredRecordJson, streamedRecordList } from '../../../services/test-api/records/json.ts';
import { readRecordChunks, waitAndCount } from '../../../services/test-api/records/read.ts';
import type { TestApiSession } from '../../../services/test-api/session.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { type CommandResult, printResult } from '../../framework/render.ts';
import { sendCall } from '../test-api/send-call.ts';
import { withLocalSession } from './local-session.ts';

export interface WaitCommandOptions {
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

export type WaitJson = { records: StoredRecordJson[] } | ReturnType<typeof toGroupWaitJson> | ResultOf<'waitForHits'>;

async function groupResult(session: TestApiSession, options: WaitCommandOptions): Promise<CommandResult<WaitJson>> {
  const { group = '', members, lag, timeout: timeoutMs } = options;
  checkFields('waitForGroup', CALLS.waitForGroup.fields, { group, members, lag, timeoutMs });
  const expected = { ...(members !== undefined && { members }), ...(lag !== undefined && { lag }) };
  const snapshot = await waitForGroup(session, group, expected, timeoutMs);
  const lagText = lag === undefined ? '' : `, and a lag of ${lag === 0 ? '0' : `at most ${lag}`}`;
  const state = `the group ${group} has ${pluralize(snapshot.status.members, 'member')}${lagText}`;
  const omissions = snapshot.group === undefined ? [] : unconsumedRecordMessages(snapshot.group);
  return { json: toGroupWaitJson(snapshot), text: omissions.length === 0 ? state : `${state}. ${omissions.join(' ')}` };
}

export async function wait(options: WaitCommandOptions, io: CommandContext): Promise<CommandResult<WaitJson>> {
  const { topic, count = 1, group, fault: id, hits = 1, timeout: timeoutMs } = options;
  if (group !== undefined) return withLocalSession(io, (session) => groupResult(session, options));
  if (id !== undefined) {
    const json = await sendCall('waitForHits', { id, hits, timeoutMs }, io);
    return { json, text: `fault ${id} has ${pluralize(json.hits, 'hit')}` };
  }
  if (topic === undefined) throw usageError('missing --topic, --group or --fault');
  return withLocalSession(io, async (session) => {
    checkFields('records', CALLS.records.fields, { topic, count, timeoutMs });
    if (io.output === 'text')
      return { text: `${topic} has ${pluralize(await waitAndCount(session, topic, { count, timeoutMs }), 'record')}` };
    // The records are read while they are printed, so the session must still be open.
    const listing = await streamedRecordList(readRecordChunks(session, { topic, count, timeoutMs }));
    return { exitCode: await printResult(io, { jsonChunks: listing.jsonChunks('  ') }) };
  });
}
