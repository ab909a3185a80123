/**
 * What ties a text to its machine: `<root>` is the machine's directory, `<port N>` a port, and `<sha256 LENGTH PATH>` the digest of a
 * directory's path, after which instance records and compose projects are named.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { processScope } from '../../../../src/common/base/system/files/runtime-directory.ts';
import { bootId } from '../../../../src/common/base/system/processes/proc-files.ts';
import { freePort } from '../../../support/processes.ts';

type Rewrite = (text: string) => string;

const PORT = /(?<=(?:localhost|\d\.\d+|\]|\/\/):|[pP]ort"?[: ]+"?)\d{5}\b/g;
const PORTS_PER_CALL = 4;
/** Higher than any process id, so that no command takes another process for an archived node. */
const NO_PID = 2 ** 22 + 1;

const digestOf = (path: string, length: number): string =>
  createHash('sha256').update(path).digest('hex').slice(0, length);

/**
 * Returns the function that puts placeholders into a text. It also makes the processes those of an earlier boot.
 * @param directories the paths below `root`
 * @param allText all texts of the machine, in which the ports are found
 */
export function placeholderWriter(root: string, directories: readonly string[], allText: string): Rewrite {
  const ports = new Set(allText.match(PORT));
  const digests = new Map(
    directories.flatMap((path) => [8, 16].map((length) => [digestOf(join(root, path), length), path] as const)),
  );
  const withDigests: Rewrite = (text) =>
    text.replaceAll(/\b[\da-f]{8,16}\b/g, (word) => {
      const path = digests.get(word);
      return path === undefined ? word : `<sha256 ${word.length} ${withDigests(path)}>`;
    });
  const boot = new RegExp([bootId(), processScope()].filter(Boolean).join('|'), 'g');
  return (text) =>
    withDigests(text.replaceAll(root, '<root>'))
      .replaceAll(boot, (id) => id.replaceAll(/\w/g, '0'))
      .replaceAll(/(?<="pid": ?)\d+/g, String(NO_PID))
      .replaceAll(/\b\d{5}\b/g, (number) => (ports.has(number) ? `<port ${number}>` : number));
}

/** Maps each recorded port of a text to a free one. */
export async function freePortsFor(text: string): Promise<Map<number, number>> {
  const ports = new Map<number, number>();
  let port = 0;
  for (const recorded of [...new Set(text.match(/(?<=<port )\d+/g))].sort()) {
    port = ports.size % PORTS_PER_CALL === 0 ? await freePort() : port + 1;
    ports.set(Number(recorded), port);
  }
  return ports;
}

/** Returns the function that fills in the placeholders of a text. */
export function placeholderReader(root: string, ports: ReadonlyMap<number, number>): Rewrite {
  const withDigests: Rewrite = (text) => {
    const filled = text.replaceAll(/<sha256 (\d+) ([^<>]+)>/g, (_, length, path) =>
      digestOf(join(root, path), Number(length)),
    );
    return filled === text ? text : withDigests(filled);
  };
  return (text) =>
    withDigests(text)
      .replaceAll(/<port (\d+)>/g, (_, recorded) => String(ports.get(Number(recorded))))
      .replaceAll('<root>', () => root);
}
