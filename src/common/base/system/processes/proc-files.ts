/** Reads process information from Linux's /proc. Other systems have no /proc, and a container may hide parts of it. */
import { promises, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { attempt } from '../../errors.ts';

/** The fields of /proc/PID/stat from the state on. The name before them may contain anything. */
function statFieldsOf(pid: number): string[] | undefined {
  const stat = attempt(() => readFileSync(`/proc/${pid}/stat`, 'utf8'));
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** The start of a process in ticks since the boot. Undefined without /proc, and when the process has ended or is a zombie. */
export function startTicksOf(pid: number): string | undefined {
  const fields = statFieldsOf(pid);
  if (fields === undefined) return undefined;
  // The first thread may have ended while other threads still hold the process's files and locks.
  const hasEnded = fields[0] === 'Z' && Number(fields[17]) <= 1;
  return hasEnded ? undefined : fields[19];
}

/** True after SIGSTOP or Ctrl-Z. */
export function isSuspended(pid: number): boolean {
  return statFieldsOf(pid)?.[0] === 'T';
}

/** The variables with which a process was started. */
export function environmentOf(pid: number): Record<string, string> | undefined {
  const text = attempt(() => readFileSync(`/proc/${pid}/environ`, 'utf8'));
  return text
    ? Object.fromEntries([...text.matchAll(/([^\0=]*)=?([^\0]*)/g)].map((match) => match.slice(1)))
    : undefined;
}

/** The job control state of a process. */
export interface JobStatus {
  readonly session: number;
  /** The device number of the controlling terminal; 0 without one. */
  readonly terminal: number;
  readonly isInForeground: boolean;
  readonly ignoresHangup: boolean;
}

export function jobStatusOf(pid: number): JobStatus | undefined {
  const fields = statFieldsOf(pid)?.map(Number);
  if (fields === undefined) return undefined;
  const { 2: group, 3: session = 0, 4: terminal = 0, 5: foregroundGroup, 30: ignoredSignals = 0 } = fields;
  return { session, terminal, isInForeground: group === foregroundGroup, ignoresHangup: ignoredSignals % 2 === 1 };
}

/** The `O_*` flags of one of this process's descriptors. */
export function descriptorFlags(descriptor: number): number | undefined {
  const info = attempt(() => readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'));
  const octal = /^flags:\s*(\d+)/m.exec(info ?? '')?.[1];
  return octal === undefined ? undefined : Number.parseInt(octal, 8);
}

const O_CLOEXEC = 0o2000000;

/** The descriptors of this process that a child would inherit. */
export function inheritableDescriptors(): number[] {
  const descriptors = attempt(() => readdirSync('/proc/self/fdinfo').map(Number)) ?? [];
  return descriptors.filter((descriptor) => ((descriptorFlags(descriptor) ?? O_CLOEXEC) & O_CLOEXEC) === 0);
}

/** The program and the arguments of a process, joined by spaces. Undefined also while the process ends. */
export function commandLineOf(pid: number): string | undefined {
  return attempt(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trimEnd()) || undefined;
}

/**
 * True when a process is known to write its standard output to this file, under any name. A moved file is still the same
 * file, a copy is not.
 */
export function isStdoutFile(pid: number, path: string): boolean {
  const [file, output] = [path, `/proc/${pid}/fd/1`].map((name) => attempt(() => statSync(name)));
  return file !== undefined && output?.ino === file.ino && output.dev === file.dev;
}

/** The network namespace of this process; empty when it is not known. */
export function networkNamespace(): string {
  return attempt(() => readlinkSync('/proc/self/ns/net')) ?? '';
}

/** The namespace in which this process's id is valid; empty when it is not known. */
export function pidNamespace(): string {
  return attempt(() => readlinkSync('/proc/self/ns/pid')) ?? '';
}

/** The random id of this boot of the machine; empty when it is not known. */
export function bootId(): string {
  return attempt(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()) ?? '';
}

/** The open files and disk I/O of this process. A value is undefined when /proc does not provide it. */
export interface ProcessUsage {
  /** The number of open files and connections. */
  readonly openFiles: number | undefined;
  readonly readBytes: number | undefined;
  readonly writtenBytes: number | undefined;
}

export async function processUsage(): Promise<ProcessUsage> {
  const files = await promises.readdir('/proc/self/fd').catch(() => undefined);
  const io = await promises.readFile('/proc/self/io', 'utf8').catch(() => '');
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
