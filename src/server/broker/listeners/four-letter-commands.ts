/** ZooKeeper's health checks, for a controller that runs in its place. */
import type { ConnectionInfo } from './connection-info.ts';

/** Scripts parse the version, so it is that of the last ZooKeeper in Kafka. */
const VERSION = "Zookeeper version: 3.8.4-ottla, a KRaft controller in ZooKeeper's place\n";

/** Returns undefined for a command that is not served. */
export function fourLetterResponse(
  command: string,
  connections: ReadonlySet<{ readonly info: ConnectionInfo }>,
): string | undefined {
  if (command === 'ruok') return 'imok';
  const summary = `Connections: ${connections.size}\nMode: standalone\n`;
  if (command === 'srvr') return VERSION + summary;
  if (command !== 'stat') return undefined;
  const clients = [...connections].map(({ info }) => ` /${info.remoteAddress}:${info.remotePort}\n`);
  return `${VERSION}Clients:\n${clients.join('')}\n${summary}`;
}
