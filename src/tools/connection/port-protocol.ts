import { connect as connectTcp } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import { USER_AGENT } from '../../base/own-clients.ts';
import { answersTls, probeSocket } from '../../client/refusals/listener-probe.ts';
import { nodeOnPort } from '../../instances/running-nodes.ts';
import { TRY_ALL_ADDRESSES } from '../../network/addresses.ts';
import { tunnelTo } from '../../network/tunnels.ts';
import type { CommandContext } from '../framework/context.ts';
import { LOCAL_HOST } from '../instances/local-broker.ts';

const LOCAL_PATIENCE_MS = 1000;
const DISTANT_PATIENCE_MS = 5000;

/** Detects the protocol of a port that does not respond like a broker; undefined when it is not recognised. */
export async function protocolAt(
  name: string,
  namedPort: number,
  { clock, env, target }: Pick<CommandContext, 'clock' | 'env'> & Partial<Pick<CommandContext, 'target'>>,
): Promise<'TLS' | 'HTTP' | undefined> {
  const named = { host: name, port: namedPort };
  const { host, port } = tunnelTo(target?.resolved?.tunnels ?? [], named) ?? named;
  const patienceMs = LOCAL_HOST.test(name) ? LOCAL_PATIENCE_MS : DISTANT_PATIENCE_MS;
  const [isTls, isHttp] = await Promise.all([
    answersTls({ host, port }, clock, patienceMs),
    answersHttp(host, port, clock, patienceMs),
  ]);
  if (isTls) return 'TLS';
  // An ottla node serves HTTP too, and at the end of its startup the HTTP response can arrive first.
  const isNode = isHttp && LOCAL_HOST.test(host) && nodeOnPort(port, env) !== undefined;
  return isHttp && !isNode ? 'HTTP' : undefined;
}

function answersHttp(host: string, port: number, clock: Clock, patienceMs: number): Promise<boolean> {
  const socket = connectTcp({ host, port, ...TRY_ALL_ADDRESSES });
  return probeSocket(socket, clock, patienceMs, (found) => {
    socket.once('connect', () => socket.write(`HEAD / HTTP/1.0\r\nUser-Agent: ${USER_AGENT}\r\n\r\n`));
    socket.once('data', (answer) => found(answer.toString('latin1', 0, 5) === 'HTTP/'));
  });
}
