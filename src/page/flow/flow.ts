import type { Answer } from '../../http/answer.ts';
import { Survey } from '../clients/survey.ts';
import type { PageContext, PagePart } from '../context.ts';
import { type LiveLoop, liveEvent } from '../live-loop.ts';
import type { FlowEvent } from './api.ts';
import { graphOf } from './graph.ts';

/** The screen Flow: who writes to which topic, and who reads it. */
export const flow: PagePart = (context) => {
  let loop: LiveLoop | undefined;
  const handle = async (): Promise<Answer> => {
    await Survey.of(context).prepare();
    loop ??= liveEvent(context, 'flow', () => readFlow(context));
    return { events: (stream) => loop?.add(stream) };
  };
  return [{ method: 'GET', path: '/_/flow/live', handle }];
};

/** null until topics and groups are known. */
async function readFlow(context: PageContext): Promise<FlowEvent | null> {
  const { applications, backlogs, error, silentBrokers } = await Survey.of(context).look();
  // A broker still knows its clients while a coordinator or a leader is gone.
  if (error !== undefined && (context.broker === undefined || backlogs === undefined)) throw error;
  if (backlogs === undefined) return null;
  const graph = graphOf(applications, backlogs, context.own?.steering.faults() ?? []);
  return { ...graph, silentBrokers, isOutdated: error !== undefined };
}
