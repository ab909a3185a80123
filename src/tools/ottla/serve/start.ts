import { resolve } from 'node:path';
import { parseObject } from '../../../base/json-object.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { ToolExit, type ToolIo } from '../../shared/tool.ts';
import { failure, report, reportFailure } from './failure.ts';
import { checkFolderOptions, type ServeOptions } from './properties.ts';

/** The code of the broker is loaded late, because the launcher of `--detach` does not need it. */
async function serve(options: ServeOptions, io: ToolIo, onReady?: () => void): Promise<number> {
  return (await import('./serve.ts')).serve(options, io, onReady);
}

/** `--data-dir` becomes `log.dirs`, which is a list. A comma in the path would put data into folders that nobody has named. */
function commaText({ dataDir }: ServeOptions, { cwd }: ToolIo): string | undefined {
  const path = dataDir === undefined ? '' : resolve(cwd, dataDir);
  const remedy = 'take a path without one, or name several folders with --override log.dirs=A,B';
  return path.includes(',') ? `the comma in ${safeLine(path)} splits it into several folders; ${remedy}` : undefined;
}

/** Chooses the way to start, and returns the exit code. */
export async function start(options: ServeOptions, io: ToolIo): Promise<number> {
  try {
    if (options.launched === true) return await serve(await handedOver(options, io), io);
    checkFolderOptions(options);
    const isPlain = options.name === undefined && options.detach !== true;
    const doubt = commaText(options, io);
    if (doubt !== undefined && !isPlain) throw new RangeError(doubt);
    // Earlier releases have split such a path, and their data lies in its parts.
    if (doubt !== undefined) report(doubt, options, io);
    if (isPlain) return await serve(options, io);
    const { startOnce } = await import('./start-once.ts');
    return await startOnce(options, io, serve);
  } catch (error) {
    if (error instanceof ToolExit) throw error;
    reportFailure(failure(error), options, io);
    return 1;
  }
}

/** Reads the options that the launcher sends. They are not on the command line, because they may hold passwords. */
async function handedOver({ output, logFile }: ServeOptions, io: ToolIo): Promise<ServeOptions> {
  const { text } = await import('node:stream/consumers');
  const options = parseObject(await text(io.stdin));
  if (options === undefined) throw new RangeError('the launcher has ended before it had sent the options');
  return { ...options, output, logFile, logTimes: true, launched: true };
}
