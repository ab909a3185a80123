import { connect as connectTcp } from 'node:net';
import { probeSocket, probeTls } from '../../client/diagnostics/listener-probe.ts';
import { USER_AGENT } from '../../common/base/client-ids.ts';
import type { Clock } from '../../common/base/clock.ts';
import { connectsToLoopback } from '../../common/base/hosts.ts';
import { TRY_ALL_ADDRESSES } from '../../common/network/addresses.ts';
import { tunnelTo } from '../../common/network/tunnels.ts';
import { nodeOnPort } from '../../instances/running-nodes.ts';
import type { CommandContext } from '../framework/context.ts';

const LOCAL_TIMEOUT_MS = 1000;
const REMOTE_TIMEOUT_MS = 5000;

/** Detects the protocol of a port that does not respond like a broker; undefined when it is not recognised. */
export async function detectPortProtocol(
  targetHost: string,
  targetPort: number,
  { clock, env, target }: Pick<CommandContext, 'clock' | 'env'> & Partial<Pick<CommandContext, 'target'>>,
): Promise<'TLS' | 'HTTP' | undefined> {
  const address = { host: targetHost, port: targetPort };
  const { host, port } = tunnelTo(target?.resolved?.tunnels ?? [], address) ?? address;
  const timeoutMs = connectsToLoopback(targetHost) ? LOCAL_TIMEOUT_MS : REMOTE_TIMEOUT_MS;
  const [isTls, isHttp] = await Promise.all([
    probeTls({ host, port }, clock, timeoutMs),
    probeHttp(host, port, clock, timeoutMs),
  ]);
  if (isTls) return 'TLS';
  // An ottla node serves HTTP too, and at the end of its startup the HTTP response can arrive first.
  const isNode = isHttp && connectsToLoopback(host) && nodeOnPort(port, env) !== undefined;
  return isHttp && !isNode ? 'HTTP' : undefined;
}

function probeHttp(host: string, port: number, clock: Clock, timeoutMs: number): Promise<boolean> {
  const socket = connectTcp({ host, port, ...TRY_ALL_ADDRESSES });
  return probeSocket(socket, clock, timeoutMs, (onResult) => {
    socket.once('connect', () => socket.write(`HEAD / HTTP/1.0\r\nUser-Agent: ${USER_AGENT}\r\n\r\n`));
    socket.once('data', (response) => onResult(response.toString('latin1', 0, 5) === 'HTTP/'));
  });
}
