import { RecordFormatError } from '../../../client/record-json.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { printMessage } from '../../framework/render.ts';
import { InteractiveLineReader } from '../../records/interactive-lines.ts';
import { loadChalk } from '../../terminal/terminal.ts';
import type { RecordSender } from './record-sender.ts';

/**
 * Sends lines typed at a prompt, and prints the result below each. An invalid line is reported without ending the
 * session.
 */
export async function sendInteractive(sender: RecordSender): Promise<void> {
  const { topic, options, deliveries, io } = sender;
  const chalk = await loadChalk();
  if (topic !== undefined) {
    const size = pluralize(await sender.connect(topic), 'partition', String);
    const form = options.schema === undefined ? '' : ' is JSON and';
    // Warn before the first line is typed: one plain record is enough to break consumers that expect the schema.
    if (options.schema === undefined) await sender.suggestSchema(topic);
    printMessage(io, `Each line${form} becomes a record of ${topic} (${size}). Ctrl-D ends.\n`);
  }
  // A warning that is still buffered would appear behind the prompt.
  await io.stderr.drained();
  const input = new InteractiveLineReader(io, '> ');
  sender.interactiveInput = input;
  for await (const lines of input.read()) {
    const { failed: failedBefore, inDoubt: inDoubtBefore } = deliveries;
    for (const line of lines) {
      try {
        const bytes = Buffer.from(line);
        sender.lineNumber++;
        sender.warnOfMultilineJson(bytes);
        const record = sender.read(bytes);
        if (record !== undefined) await sender.send(record);
      } catch (error) {
        if (!(error instanceof RecordFormatError)) throw error;
        input.print(chalk.yellow(`not sent: ${safeLine(error.message)}`));
      }
    }
    await sender.producer.flush();
    await sender.schemaHintLookup;
    const text = deliveries.takeSummary();
    if (text !== '') input.print(chalk.dim(text));
    if (deliveries.failed > failedBefore && !io.stdin.destroyed) {
      const status = deliveries.inDoubt > inDoubtBefore ? 'perhaps not delivered' : 'not delivered';
      input.print(chalk.yellow(`${status}: ${(await deliveries.firstFailure()).message}`));
    }
  }
}
