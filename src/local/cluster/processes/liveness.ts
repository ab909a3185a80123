/** Distinguishes a responsive node from a process that is merely alive. */

import { connect } from 'node:net';
import { pollUntil } from '../../../common/base/async/deadline.ts';
import type { Clock } from '../../../common/base/clock.ts';

/** A busy node responds within this time. */
const RESPONSE_TIMEOUT_MS = 10_000;
const POLL_MS = 50;

/**
 * Connects, and ends the connection at once. The system accepts connections for a frozen node too, but only a running one closes its
 * side. Unlike a request, this needs neither TLS nor credentials.
 */
function closesConnection(address: string, timeoutMs: number): Promise<boolean> {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[(.*)\]$/, '$1');
  return new Promise((resolve) => {
    let isConnected = false;
    const socket = connect({ host, port: Number(address.slice(colon + 1)), timeout: Math.max(1, timeoutMs) }, () => {
      isConnected = true;
      socket.end();
    });
    socket.on('timeout', () => {
      isConnected = false;
      socket.destroy();
    });
    socket.on('error', () => {}).once('close', () => resolve(isConnected));
    socket.resume();
  });
}

/**
 * Waits until a node that was running responds at its address, or has ended. It is `hung` when neither happens in time.
 * @param isAlive tells whether the process still exists
 */
export async function livenessOf(
  address: string,
  isAlive: () => boolean,
  clock: Clock,
): Promise<'responsive' | 'exited' | 'hung'> {
  const polling = { clock, timeoutMs: RESPONSE_TIMEOUT_MS, pauseMs: POLL_MS };
  const found = await pollUntil(polling, async (remainingMs) => {
    const hasResponded = await closesConnection(address, remainingMs);
    return isAlive() ? hasResponded && 'responsive' : 'exited';
  });
  return found ?? 'hung';
}
