import type { Clock } from '../../../common/base/clock.ts';
import type { ContainerFiles } from '../container/container-files.ts';
import type { ComposeService } from '../project/service.ts';
import type { Call, Result, Variables } from './call.ts';
import type { Gaps } from './gaps.ts';
import type { Guesses } from './guesses.ts';

/** What differs between an init script and a script of `exec`. An error from a method ends the script. */
export interface ScriptHost {
  readonly service: Pick<ComposeService, 'image' | 'hostName' | 'workingDirectory' | 'isInInvalidLine'>;
  readonly env: Variables;
  /** True when `env` may lack this variable although the service sets it. */
  readonly mayLackVariable: (name: string) => boolean;
  readonly files: ContainerFiles;
  readonly gaps: Gaps;
  /** Only an init script acts on a guess. */
  readonly guesses?: Guesses;
  readonly clock: Clock;
  /** True for an init script: no time passes, and whatever ottla cannot run counts as successful. */
  readonly isInit: boolean;
  /** @param deadline of an enclosing `timeout` */
  runTool(call: Call, deadline: AbortSignal | undefined): Promise<Result>;
  /** Undefined for a service that ottla does not run. */
  isListening(address: string): boolean | undefined;
  /** True when stdin is a terminal. */
  readonly isTerminal?: boolean | undefined;
  /** Reads the script's own stdin. */
  read(extent: 'line' | 'all'): Promise<Buffer>;
  write(stream: 'stdout' | 'stderr', data: Buffer): Promise<void>;
  warn(text: string): void;
  /** Called before each program and each round of a loop. */
  checkInterrupt(): void;
}

/** A script cannot go on. */
export class ScriptError extends Error {}
