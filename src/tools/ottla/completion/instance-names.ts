import { localInstances } from '../../shared/local-nodes/instances.ts';
import type { ToolIo } from '../../shared/tool.ts';

interface Place {
  readonly tool: string;
  readonly option: string;
  readonly before: readonly string[];
  readonly io: ToolIo;
}

/** The names of `ottla ps` that fit a place on a command line; undefined for a place that takes none. */
export function instanceNames({ tool, option, before, io }: Place): string[] | undefined {
  const takesName = tool === 'serve' ? option === '--name' : option === '' && ['stop', 'logs', 'purge'].includes(tool);
  if (!takesName) return undefined;
  return localInstances(io.env)
    .filter(({ kind, isRunning }) => (tool === 'stop' ? isRunning : tool !== 'serve' || kind === 'broker'))
    .map(({ name }) => name)
    .filter((name) => !before.includes(name));
}
