import { createServer, type Server } from 'node:net';
import { afterEach } from 'vitest';
import { ClusterGuard } from '../../../src/client/connections/cluster-guard.ts';
import { type Clock, systemClock } from '../../../src/common/base/clock.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { HttpService } from '../../../src/node/http/service.ts';

/** Serves pages for a Kafka that is not in this process, as `ottla ui` does. They are closed after each test. */
export function pageServers(
  clock: Clock = systemClock,
): (bootstrapServers: string, settings?: Record<string, string>) => Promise<string> {
  const started: { readonly page: HttpService; readonly server: Server }[] = [];
  afterEach(() => {
    for (const { page, server } of started.splice(0)) {
      page.close();
      server.close();
    }
  });
  return async (bootstrapServers, settings = {}) => {
    // `ottla ui` follows a broker that comes back with new data.
    const guard = Object.assign(new ClusterGuard(), { onReplaced: () => {} });
    const page = new HttpService({
      guard,
      clock,
      random: systemRandom,
      logger: silentLogger,
      clientProperties: new Map([...Object.entries(settings), ['bootstrap.servers', bootstrapServers]]),
      allowedHosts: [],
      commandPrefix: { command: 'ottla', bootstrapServers, options: [] },
    });
    const server = createServer((socket) => page.accept(socket));
    started.push({ page, server });
    await new Promise<void>((resolve) => server.listen({ host: '127.0.0.1', port: 0 }, resolve));
    const address = server.address();
    return `http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}`;
  };
}
