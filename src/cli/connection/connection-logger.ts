import type { ClientLogger, ConnectionEvent } from '../../client/environment.ts';
import { silentLogger } from '../../common/base/logger.ts';
import { isRetriable } from '../../common/network/errors.ts';
import type { CommandContext } from '../framework/context.ts';
import { isRequestStalled } from './broker-status-reporter.ts';
import { clientLogger } from './client-logger.ts';

/** During an outage there is a failure every second. A longer gap means that the broker was back in between. */
const OUTAGE_GAP_MS = 5000;

/**
 * The logger of ottla's own commands. It reports a lost broker once, where Kafka's clients log two warnings a second.
 * At a terminal it gives more detail.
 */
export function connectionLogger(io: CommandContext): ClientLogger {
  if (io.terminal.stderr) return clientLogger(io);
  const lastFailureMs = new Map<string, number>();
  const onConnectionEvent = (event: ConnectionEvent): void => {
    const { state, host, port, error } = event;
    if (state !== 'failed' || !isRetriable(error) || isRequestStalled(event)) return;
    const address = `${host}:${port}`;
    const nowMs = io.clock.monotonicMs();
    const isNewOutage = nowMs - (lastFailureMs.get(address) ?? Number.NEGATIVE_INFINITY) > OUTAGE_GAP_MS;
    lastFailureMs.set(address, nowMs);
    if (isNewOutage)
      io.stderr.write(`${io.name}: the broker at ${address} does not answer; trying again while it is needed\n`);
  };
  return { ...silentLogger, onConnectionEvent };
}
