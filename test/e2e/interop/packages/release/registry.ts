/** An npm registry on this machine that has one package. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import { succeed } from '../installs.ts';

/** Serves a tarball until the test ends, and sends npm on to `others` for every other package. `served` has the paths of its own answers. */
export async function registryOfTest(tarball: string, others: string): Promise<{ url: string; served: string[] }> {
  const manifest = JSON.parse(await succeed(['tar', '-xzOf', tarball, 'package/package.json'], {}));
  const [name, bytes, served] = [`/${manifest.name}`, readFileSync(tarball), [] as string[]];
  const answers = new Map<string, Buffer | string>();
  const server = createServer(({ url: path = '' }, response) => {
    if (path === name || path.startsWith(`${name}/`)) {
      served.push(path);
      response.writeHead(answers.has(path) ? 200 : 404, { 'cache-control': 'no-store' }).end(answers.get(path));
    } else response.writeHead(307, { location: others.replace(/\/?$/, () => path) }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const file = `${name}/-${name}-${manifest.version}.tgz`;
  const dist = { tarball: url + file, integrity: `sha512-${createHash('sha512').update(bytes).digest('base64')}` };
  const versions = { [manifest.version]: { ...manifest, dist } };
  answers.set(file, bytes);
  answers.set(name, JSON.stringify({ name: manifest.name, 'dist-tags': { latest: manifest.version }, versions }));
  return { url, served };
}
