import { createServer } from 'node:net';
import { silentLogger } from '../../../common/base/logger.ts';
import { listenOn } from '../../../common/base/system/listen.ts';
import { hintText, type Message, safeMessage } from '../../../common/base/text/hint.ts';
import type { LauncherServer, LauncherServerOptions } from '../../../services/test-api/http/launcher-server.ts';
import type { CommandContext } from '../../framework/context.ts';

export function report(io: CommandContext, message: Message): void {
  io.stderr.write(hintText`${io.name}: ${safeMessage(message)}\n`);
}

/**
 * Listens on the local port of OTTLA_URL. The server is loaded on the first connection, because many commands never use
 * it.
 */
export async function openTestApiPort(
  serverOptions: Omit<LauncherServerOptions, 'clock' | 'logger'>,
  io: CommandContext,
) {
  const logger = { ...silentLogger, error: (message: string, cause: unknown) => report(io, `${message}: ${cause}`) };
  const options = { ...serverOptions, clock: io.clock, logger };
  let loaded: Promise<LauncherServer> | undefined;
  const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
    socket.on('error', () => {});
    loaded ??= import('../../../services/test-api/http/launcher-server.ts').then(
      (module) => new module.LauncherServer(options),
    );
    loaded.then((apiServer) => apiServer.accept(socket)).catch(() => socket.destroy());
  });
  const port = await listenOn(server, '127.0.0.1', 0);
  return {
    url: `${options.keyStore === undefined ? 'http' : 'https'}://127.0.0.1:${port}`,
    close() {
      server.close();
      loaded?.then((apiServer) => apiServer.close()).catch(() => {});
    },
  };
}
