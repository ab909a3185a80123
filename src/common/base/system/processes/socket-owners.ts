/** Finds the processes of this machine that own TCP connections: in /proc on Linux, with lsof on macOS. */

import { execFile } from 'node:child_process';
import { promises } from 'node:fs';
import { networkNamespace } from './proc-files.ts';

/** The two ends of a connection within this machine. */
interface LocalSocket {
  /** The port of the end whose owner is wanted. */
  readonly port: number;
  readonly peerPort: number;
}

interface SocketOwner {
  readonly pid: number;
  /** The program and its arguments. They may hold passwords. */
  readonly command: readonly string[];
}

/** Finds the owners of sockets. Those of other users, and all on an unsupported OS, are missing. Never rejects. */
export type FindOwners = <S extends LocalSocket>(sockets: readonly S[]) => Promise<Map<S, SocketOwner>>;

const COMMAND_TIMEOUT_MS = 3000;
const MAX_OUTPUT_BYTES = 16 * 1024 * 1024;

const keyOf = ({ port, peerPort }: LocalSocket): string => `${port} ${peerPort}`;
const textOf = (path: string): Promise<string> => promises.readFile(path, 'utf8').catch(() => '');
const namesIn = (directory: string): Promise<string[]> => promises.readdir(directory).catch(() => []);

const ownersInProc: FindOwners = async <S extends LocalSocket>(sockets: readonly S[]) => {
  const byPorts = new Map(sockets.map((socket) => [keyOf(socket), socket]));
  const byLink = new Map<string, S>();
  const tables = await Promise.all(['tcp', 'tcp6'].map((name) => textOf(`/proc/net/${name}`)));
  for (const line of tables.join('\n').split('\n')) {
    const [, local = '', peer = '', , , , , , , inode = '0'] = line.trim().split(/\s+/);
    const [port = 0, peerPort = 0] = [local, peer].map((address) => Number.parseInt(address.slice(-4), 16));
    const socket = byPorts.get(keyOf({ port, peerPort }));
    if (socket !== undefined && inode !== '0') byLink.set(`socket:[${inode}]`, socket);
  }
  const owners = new Map<S, SocketOwner>();
  const pids = byLink.size === 0 ? [] : (await namesIn('/proc')).map(Number).filter((pid) => pid > 0);
  // A new connection most often belongs to a new process.
  for (const pid of pids.sort((a, b) => b - a)) {
    if (owners.size === byLink.size) break;
    const directory = `/proc/${pid}/fd`;
    const links = (await namesIn(directory)).map((name) => promises.readlink(`${directory}/${name}`).catch(() => ''));
    const ownedSockets = (await Promise.all(links)).flatMap((link) => byLink.get(link) ?? []);
    if (ownedSockets.length === 0) continue;
    const command = (await textOf(`/proc/${pid}/cmdline`)).split('\0').filter((word) => word !== '');
    for (const socket of ownedSockets) owners.set(socket, { pid, command });
  }
  return owners;
};

/** The output of a program, also when it fails: lsof does so when it may not look at some process. */
function outputOf(program: string, args: readonly string[]): Promise<string> {
  return new Promise<string>((resolve) => {
    execFile(program, args, { timeout: COMMAND_TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES }, (_, stdout) =>
      resolve(stdout),
    );
  }).catch(() => '');
}

export const ownersByLsof: FindOwners = async <S extends LocalSocket>(sockets: readonly S[]) => {
  const byPorts = new Map(sockets.map((socket) => [keyOf(socket), socket]));
  const ports = [...new Set(sockets.map(({ peerPort }) => peerPort))];
  const pids = new Map<S, number>();
  let pid = 0;
  for (const line of (await outputOf('lsof', ['-nP', `-iTCP:${ports.join(',')}`, '-Fpn'])).split('\n')) {
    if (line.startsWith('p')) pid = Number(line.slice(1));
    const [, port, peerPort] = /^n.*:(\d+)->.*:(\d+)$/.exec(line) ?? [];
    const socket = byPorts.get(keyOf({ port: Number(port), peerPort: Number(peerPort) }));
    if (socket !== undefined) pids.set(socket, pid);
  }
  if (pids.size === 0) return new Map<S, SocketOwner>();
  const psOutput = await outputOf('ps', ['-ww', '-o', 'pid=,args=', '-p', [...new Set(pids.values())].join(',')]);
  const lines = psOutput.split('\n').map((line) => line.trim().split(/\s+/));
  const commands = new Map(lines.map(([id, ...command]) => [Number(id), command]));
  return new Map([...pids].map(([socket, id]) => [socket, { pid: id, command: commands.get(id) ?? [] }]));
};

export const findSocketOwners: FindOwners = async (sockets) => {
  if (process.platform === 'linux') return ownersInProc(sockets);
  return process.platform === 'darwin' ? ownersByLsof(sockets) : new Map();
};

/** A key that is the same for all processes that share their process ids and their loopback address. */
export async function machineKey(): Promise<string> {
  const { hostname } = await import('node:os');
  return `${hostname()} ${networkNamespace()}`;
}
