import type { CommandContext } from '../../framework/context.ts';

/** Prints the result for `--output json`: one document, indented by two spaces, with a line end. */
export function printJson(io: CommandContext, value: unknown): void {
  const json = io.tool?.json;
  if (json !== undefined) json.isPrinted = true;
  (json?.output ?? io.stdout).write(`${JSON.stringify(value, null, 2)}\n`);
}

/** Prints an event of the verifiable tools: one line of JSON with the time and the name first. */
export function printEvent(io: CommandContext, name: string, fields: Readonly<Record<string, unknown>> = {}): void {
  io.stdout.write(`${JSON.stringify({ timestamp: io.clock.nowMs(), name, ...fields })}\n`);
}
