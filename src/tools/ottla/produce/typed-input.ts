import { counted } from '../../../base/text/counts.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { RecordFormatError } from '../../../client/record-json.ts';
import { TypedLines } from '../../records/typed-lines.ts';
import { loadChalk } from '../../terminal/terminal.ts';
import type { Sending } from './sending.ts';

/**
 * Sends lines typed at a prompt, and prints the result below each. An invalid line is reported without ending the
 * session.
 */
export async function sendTypedLines(sending: Sending): Promise<void> {
  const { topic, options, deliveries, io } = sending;
  const chalk = await loadChalk();
  if (topic !== undefined) {
    const size = counted(await sending.connect(topic), 'partition', String);
    const form = options.schema === undefined ? '' : ' is JSON and';
    // Warn before the first line is typed: one plain record is enough to break consumers that expect the schema.
    if (options.schema === undefined) await sending.suggestSchema(topic);
    io.stdout.write(`Each line${form} becomes a record of ${topic} (${size}). Ctrl-D ends.\n`);
  }
  // A warning that is still buffered would appear behind the prompt.
  await io.stderr.drained();
  const typed = new TypedLines(io, '> ');
  sending.typed = typed;
  for await (const lines of typed.read()) {
    const { lost: lostBefore, inDoubt: doubtBefore } = deliveries;
    for (const line of lines) {
      try {
        const bytes = Buffer.from(line);
        sending.lineNumber++;
        sending.warnOfDocument(bytes);
        const record = sending.read(bytes);
        if (record !== undefined) await sending.send(record);
      } catch (error) {
        if (!(error instanceof RecordFormatError)) throw error;
        typed.print(chalk.yellow(`not sent: ${safeLine(error.message)}`));
      }
    }
    await sending.producer.flush();
    await sending.hint;
    const text = deliveries.takeSummary();
    if (text !== '') typed.print(chalk.dim(text));
    if (deliveries.lost > lostBefore && !io.stdin.destroyed) {
      const fate = deliveries.inDoubt > doubtBefore ? 'perhaps not delivered' : 'not delivered';
      typed.print(chalk.yellow(`${fate}: ${(await deliveries.reason()).message}`));
    }
  }
}
