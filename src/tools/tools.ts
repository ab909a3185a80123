import { importTool, type ToolEntry } from './import-tool.ts';
import type { ToolModule } from './shared/tool.ts';
import list from './tools.json' with { type: 'json' };

/** All commands by name and by alias. The build reads the same list, and makes a bundle of each command. */
const TOOLS = new Map<string, ToolEntry>();
for (const [name, entry] of Object.entries<ToolEntry>(list)) TOOLS.set(name, entry).set(entry.alias ?? name, entry);

export function toolNames(): string[] {
  return [...TOOLS.keys()].sort();
}

/** Loads a tool by Kafka's name, with or without `kafka-` and `.sh`. Returns undefined for an unknown name. */
export async function loadTool(command: string): Promise<ToolModule | undefined> {
  const plain = command.replace(/\.sh$/, '');
  const entry = TOOLS.get(plain) ?? TOOLS.get(`kafka-${plain}`);
  return entry && importTool(entry);
}
