import { type Example, ottlaProgram, outputFormat, runAction } from '../../shared/options/ottla-command.ts';
import type { Tool, ToolIo } from '../../shared/tool.ts';

const EXAMPLES: readonly Example[] = [
  { does: 'what runs here, on which ports, and how large is its data?', line: 'ottla ps' },
  { does: 'the same for a script', line: 'ottla ps --output json' },
];

function run(argv: readonly string[], io: ToolIo): Promise<number> {
  const description = 'Lists your brokers, clusters and compose projects, running or stopped.';
  const program = ottlaProgram('ottla ps', description, EXAMPLES, io)
    .option('--output <format>', 'text or json', outputFormat, 'text')
    .addHelpText('after', '\nottla stop, ottla logs and ottla purge take a name from this list.\n');
  return runAction(program, argv, io, async ({ output }: { output: 'text' | 'json' }) =>
    (await import('./list.ts')).list(output, io),
  );
}

export const tool: Tool = { name: 'ps', run };
