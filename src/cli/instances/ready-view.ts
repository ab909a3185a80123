/** How every command announces a started broker, cluster or compose project on a terminal. Pipes have their released lines. */

import { safeLine } from '../../common/base/text/escape.ts';
import { hintText, type Message, safeMessage } from '../../common/base/text/hint.ts';
import { DEFAULT_CLUSTER } from '../../instances/instance.ts';
import { layOutMessage, wrappedLines } from '../framework/message-layout.ts';

type Field = string | null | undefined;

interface ReadyView {
  /** What has started, such as `broker 1`, with its addresses. */
  readonly servers: readonly (readonly [subject: string, addresses: Message | Field])[];
  readonly wasRunning: boolean;
  readonly name?: Field;
  readonly url: Field;
  readonly registry?: Field;
  readonly security?: Field;
  readonly credentials?: Field;
  readonly dataDir: string;
}

/** The first line begins like the ready line of a pipe, because the log of a container may be a terminal. */
export function readyView(view: ReadyView, columns: number): string {
  const state = view.wasRunning ? 'is already running' : 'ready';
  const headlines = view.servers.map(([subject, addresses]) =>
    layOutMessage(
      safeMessage(hintText`ottla: ${subject} ${state}${addresses ? hintText` on ${addresses}` : ''}`),
      columns,
    ),
  );
  const fields = Object.entries({
    Name: view.name === DEFAULT_CLUSTER ? undefined : view.name,
    'Web UI': view.url,
    Registry: view.registry,
    Security: view.security,
    Credentials: view.credentials,
    Data: view.dataDir,
  }).filter(([, value]) => value);
  const indent = Math.max(...fields.map(([label]) => label.length)) + 5;
  const lines = fields.map(([label, value]) => {
    const text = safeLine(value ?? '');
    const parts = label === 'Data' ? [text] : wrappedLines(text, columns - indent);
    return `  ${label}:`.padEnd(indent) + parts.join(`\n${' '.repeat(indent)}`);
  });
  return [...headlines, ...lines, ''].join('\n');
}
