import { KafkaError } from '../../../base/kafka-error.ts';
import { counted } from '../../../base/text/counts.ts';
import { loadSeed } from '../../../control/seeds/reading/load.ts';
import type { ControlOptions } from '../../shared/control/options.ts';
import { failure, sendCall } from '../../shared/control/send-call.ts';
import { printJson } from '../../shared/json-output.ts';
import type { ToolIo } from '../../shared/tool.ts';

const COMMAND = 'ottla seed';
/** The limit of a request's body. */
const MAX_BYTES = 16 * 1024 * 1024;

/** Reads a seed with its files, and sends all of it. The broker reads no file for a caller. */
export async function sendSeed(file: string, options: ControlOptions, io: ToolIo): Promise<number> {
  const source = await loadSeed(file, io.cwd).catch((error: unknown) => {
    throw error instanceof KafkaError ? failure(COMMAND, error.message) : error;
  });
  if (Buffer.byteLength(JSON.stringify({ source })) > MAX_BYTES)
    throw failure(
      COMMAND,
      `${file} with its files is larger than the 16 MiB of a call; give it to the start by --seed`,
    );
  const result = await sendCall(COMMAND, 'seed', { source }, options, io);
  const parts = (['topic', 'schema', 'record', 'group'] as const).map((noun) => counted(result[`${noun}s`], noun));
  if (options.output === 'json') printJson(io, result);
  else io.stdout.write(`seeded ${parts.join(', ')}\n`);
  return 0;
}
