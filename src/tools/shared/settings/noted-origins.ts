/** The origins of the settings that a tool takes from elsewhere than the layers of its target, such as one of its own options. */
import type { ToolIo, ToolOutput } from '../tool.ts';

/** The origins of each running tool, by its stderr. */
const ORIGINS = new WeakMap<ToolOutput, Map<string, string>>();

export function noteOrigin({ stderr }: Partial<Pick<ToolIo, 'stderr'>>, name: string, origin: string): void {
  if (stderr !== undefined) ORIGINS.set(stderr, (ORIGINS.get(stderr) ?? new Map()).set(name, origin));
}

export function notedOrigin({ stderr }: ToolIo, name: string): string | undefined {
  return ORIGINS.get(stderr)?.get(name);
}
