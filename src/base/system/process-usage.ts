import { readdir, readFile } from 'node:fs/promises';

/** The files and the disk traffic of this process. A number is undefined where /proc does not tell it. */
export interface ProcessUsage {
  /** The number of open files and connections. */
  readonly openFiles: number | undefined;
  readonly readBytes: number | undefined;
  readonly writtenBytes: number | undefined;
}

export async function processUsage(): Promise<ProcessUsage> {
  const files = await readdir('/proc/self/fd').catch(() => undefined);
  const io = await readFile('/proc/self/io', 'utf8').catch(() => '');
  const numberOf = (pattern: RegExp): number | undefined => {
    const text = pattern.exec(io)?.[1];
    return text === undefined ? undefined : Number(text);
  };
  return {
    openFiles: files?.length,
    readBytes: numberOf(/^read_bytes: (\d+)$/m),
    writtenBytes: numberOf(/^write_bytes: (\d+)$/m),
  };
}
