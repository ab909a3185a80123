import { createServer } from 'node:net';
import { listenOn } from '../../../base/system/listen.ts';
import type { LauncherServer, LauncherServerOptions } from '../../../control/http/launcher-server.ts';

/** The port of OTTLA_URL. */
interface ControlPort {
  readonly url: string;
  close(): void;
}

/** Listens on a free port of this machine. The server is loaded with its first client, because many commands never ask. */
export async function openControlPort(options: LauncherServerOptions): Promise<ControlPort> {
  let loaded: Promise<LauncherServer> | undefined;
  const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
    socket.on('error', () => {});
    loaded ??= import('../../../control/http/launcher-server.ts').then((part) => new part.LauncherServer(options));
    loaded.then((calls) => calls.accept(socket)).catch(() => socket.destroy());
  });
  const port = await listenOn(server, '127.0.0.1', 0);
  return {
    url: `${options.keyStore === undefined ? 'http' : 'https'}://127.0.0.1:${port}`,
    close() {
      server.close();
      loaded?.then((calls) => calls.close()).catch(() => {});
    },
  };
}
