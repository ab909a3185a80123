import { systemClock } from '../../common/base/clock.ts';
import { TRY_ALL_ADDRESSES } from '../../common/network/addresses.ts';

const HOST = 'localhost';
const PORT = 9092;
/** The default of `socket.connection.setup.timeout.ms`. */
const CONNECT_TIMEOUT_MS = 10_000;

/** The default address of a broker. */
export const LOCAL_BROKER = `${HOST}:${PORT}`;

/** True when an address accepts TCP connections within the timeout, which restarts after the DNS lookup. */
export async function isListening(host: string, port: number, timeoutMs = CONNECT_TIMEOUT_MS): Promise<boolean> {
  // Imported here because every tool loads this file but few tools call this function.
  const { connect } = await import('node:net');
  return new Promise((resolve) => {
    const socket = connect({ host, port, ...TRY_ALL_ADDRESSES });
    const startTimer = () => systemClock.schedule(timeoutMs, () => end(false));
    let timer = startTimer();
    const end = (isListening: boolean) => {
      timer.cancel();
      socket.destroy();
      resolve(isListening);
    };
    socket.once('connect', () => end(true));
    socket.once('lookup', () => {
      timer.cancel();
      if (!socket.destroyed) timer = startTimer();
    });
    socket.once('error', () => end(false));
  });
}

/** Tells whether something listens at {@link LOCAL_BROKER}. */
export function hasLocalBroker(): Promise<boolean> {
  return isListening(HOST, PORT);
}

/** The command that starts a broker at a port. */
export function startCommandFor(port: number): string {
  return port === PORT ? 'ottla start' : `ottla start --port ${port}`;
}

/**
 * A hint for users with a client config: a broker restarted without its security options serves its data to everybody.
 */
export function securityOptionsHint(env: NodeJS.ProcessEnv): string | undefined {
  return env['OTTLA_COMMAND_CONFIG'] ? 'add the --user, --tls and --acls that it had' : undefined;
}
