import type { ToolModule } from './shared/tool.ts';

/** A command in tools.json. */
export interface ToolEntry {
  /** The folder of its command.ts, from src/tools. */
  readonly folder: string;
  /** The name of its bundle in dist/bundles.dat. */
  readonly bundle: string;
  /** A second name, for a common typing mistake. */
  readonly alias?: string;
  /** `ottla NAME` loads only this bundle, without main.ts and its `--watch`. */
  readonly startsDirectly?: boolean;
}

/** Loads a tool from its source. The build replaces this file by one that loads the tool's bundle. */
export function importTool({ folder }: ToolEntry): Promise<ToolModule> {
  return import(/* @vite-ignore */ `./${folder}/command.ts`);
}
