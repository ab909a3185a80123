/** ZooKeeper's health checks, for a controller that runs in its place. */
import type { ConnectionInfo } from './connection-info.ts';

/** Scripts parse the version, so it is that of the last ZooKeeper in Kafka. */
const VERSION = "Zookeeper version: 3.8.4-ottla, a KRaft controller in ZooKeeper's place\n";

const COMMANDS = 'conf cons crst dirs dump envi gtmk hash isro mntr ruok srst srvr stat stmk wchc wchp wchs';
/** All four-letter commands of ZooKeeper, by their value as the size of a frame. */
export const FOUR_LETTER_COMMANDS: ReadonlyMap<number, string> = new Map(
  COMMANDS.split(' ').map((word) => [Buffer.from(word).readInt32BE(), word]),
);

/** An unsupported command gets ZooKeeper's response to one outside `4lw.commands.whitelist`, which monitoring tools recognize. */
export function fourLetterResponse(
  command: string,
  connections: ReadonlySet<{ readonly info: ConnectionInfo }>,
): string {
  if (command === 'ruok') return 'imok';
  const summary = `Connections: ${connections.size}\nMode: standalone\n`;
  if (command === 'srvr') return VERSION + summary;
  if (command !== 'stat')
    return `${command} is not executed because it is not in the whitelist. ottla supports only ruok, srvr and stat.\n`;
  const clients = [...connections].map(({ info }) => ` /${info.remoteAddress}:${info.remotePort}\n`);
  return `${VERSION}Clients:\n${clients.join('')}\n${summary}`;
}
