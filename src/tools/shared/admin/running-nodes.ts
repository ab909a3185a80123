import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { identifySelf, isSameProcess, type ProcessIdentity } from '../../../base/system/process-identity.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** A node that runs on this machine, described by the note that its own process wrote. */
export interface RunningNode extends ProcessIdentity {
  readonly nodeId: number;
  /** The roles of the node: `broker`, `controller`. */
  readonly roles: readonly string[];
  /** The address for clients; meaningless when the node is only a controller. */
  readonly bootstrapServers: string;
  /** The cluster that the node belongs to. */
  readonly clusterId: string;
  readonly startedAtMs: number;
  /** The place of the client.properties that ottla writes for `--user` and `--tls`. The file may be missing. */
  readonly commandConfig?: string | undefined;
  /** The address that this file is for, when it is not `bootstrapServers`: a compose project has a listener for ottla alone. */
  readonly internalAddress?: string | undefined;
  /** The addresses of all listeners for clients. */
  readonly addresses?: readonly string[];
  /** The network namespace of its port: containers that share a folder have separate ports. Empty when unknown. */
  readonly network: string;
}

/** The variable in which `ottla exec` gives its command the id of its cluster. */
export const EXEC_CLUSTER_VARIABLE = 'OTTLA_EXEC_CLUSTER_ID';

/** The maximum number of notes to read. A tool must start quickly, no matter how many files are in the folder. */
const MAX_NOTES = 100;

/** The folder of the notes: a temporary one of this user on this machine, because the home folder may be shared or read-only. */
function notesFolder(env: Environment): string {
  return join(env['TMPDIR'] || tmpdir(), `ottla-running-${process.getuid?.() ?? 'brokers'}`);
}

/** True when only this user can write into the folder. This matters because tools send records to the addresses in it. */
function isOurs(folder: string): boolean {
  const found = lstatSync(folder);
  if (!found.isDirectory()) return false;
  return process.getuid === undefined || (found.uid === process.getuid() && (found.mode & 0o022) === 0);
}

/** Creates the folder if it is missing. With `recursive`, mkdir never returns when the kernel allows no folder there. */
function makeFolder(folder: string): void {
  try {
    mkdirSync(folder, { mode: 0o700 });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
}

function thisNetwork(): string {
  try {
    return readlinkSync('/proc/self/ns/net');
  } catch {
    return '';
  }
}

/** True when the file has all fields that {@link noteRunningNode} of this version writes. */
function isNote(note: Partial<RunningNode>): note is RunningNode {
  const numbers = [note.pid, note.nodeId, note.startedAtMs];
  const texts = [note.startedAt, note.bootstrapServers, note.clusterId, note.network];
  return (
    numbers.every((value) => typeof value === 'number') &&
    texts.every((value) => typeof value === 'string') &&
    Array.isArray(note.roles)
  );
}

function readNote(path: string): RunningNode | undefined {
  try {
    const note = JSON.parse(readFileSync(path, 'utf8')) as Partial<RunningNode>;
    return isNote(note) ? note : undefined;
  } catch {
    // The file was removed in this moment, or was cut off by a full disk.
    return undefined;
  }
}

/** The nodes of this user that run on this machine. Never throws. */
export function runningNodes(env: Environment): RunningNode[] {
  const folder = notesFolder(env);
  try {
    if (!isOurs(folder)) return [];
    const network = thisNetwork();
    return readdirSync(folder)
      .slice(0, MAX_NOTES)
      .flatMap((name) => readNote(join(folder, name)) ?? [])
      .filter((note) => note.network === network && isSameProcess(note));
  } catch {
    // Usually the folder is missing because no node has been started.
    return [];
  }
}

/**
 * Writes a note that this process is a node, so that tools find it without an address. Returns a function that removes the note.
 * A failure is ignored: the user can still type the address.
 */
export function noteRunningNode(
  env: Environment,
  node: Omit<RunningNode, keyof ProcessIdentity | 'network'>,
): () => void {
  const folder = notesFolder(env);
  const path = join(folder, `${process.pid}.json`);
  try {
    makeFolder(folder);
    if (!isOurs(folder)) return () => {};
    removeDeadNotes(folder);
    writeFileSync(path, JSON.stringify({ ...identifySelf(), ...node, network: thisNetwork() }));
  } catch {
    return () => {};
  }
  return () => {
    try {
      rmSync(path, { force: true });
      rmdirSync(folder);
    } catch {
      // The folder still has the notes of other nodes.
    }
  };
}

/** Removes the notes of nodes that were killed. */
function removeDeadNotes(folder: string): void {
  const network = thisNetwork();
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    const note = readNote(path);
    // Processes of another container are not visible here, so their notes stay.
    if (note?.network === network && !isSameProcess(note)) rmSync(path, { force: true });
  }
}
