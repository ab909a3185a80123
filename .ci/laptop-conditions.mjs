// @ts-check
// `node laptop-conditions.mjs ADDRESS LIMIT` fails unless the conditions of .ci/laptop hold. ADDRESS is where a connection to localhost
// must arrive. LIMIT is the shell's soft limit of open files, because Node raises its own when it starts.
import { once } from 'node:events';
import { constants, readFileSync, realpathSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { homedir, networkInterfaces, tmpdir, userInfo } from 'node:os';

const [address, openFiles] = process.argv.slice(2);

/** The address that a client of `localhost` gets when a server listens on all addresses. */
async function addressOfLocalhost() {
  const server = createServer((socket) => socket.end()).listen(0);
  await once(server, 'listening');
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  const socket = connect({ host: 'localhost', port, autoSelectFamily: false });
  await once(socket, 'connect');
  const { remoteAddress } = socket;
  socket.destroy();
  server.close();
  return remoteAddress;
}

/** @type {(path: string | URL) => Promise<boolean>} */
const isWritable = (path) =>
  access(path, constants.W_OK).then(
    () => true,
    () => false,
  );

const hasIpv6 = Object.values(networkInterfaces()).some((own = []) => own.some(({ family }) => family === 'IPv6'));
const conditions = {
  [`localhost is ${address} first`]: (await addressOfLocalhost()) === address,
  ...(address !== '::1' && { 'no IPv6': !hasIpv6 }),
  'no root': userInfo().uid !== 0 && /^CapEff:\s0+$/m.test(readFileSync('/proc/self/status', 'utf8')),
  'read-only system directories': !(await isWritable('/')) && !(await isWritable('/usr')),
  'a writable clone': await isWritable(new URL('..', import.meta.url)),
  'a home directory': userInfo().homedir === homedir() && (await isWritable(homedir())),
  'a long symlinked TMPDIR': tmpdir().length >= 48 && realpathSync(tmpdir()) !== tmpdir(),
  'spaces in the paths of the clone, HOME and TMPDIR': [process.cwd(), homedir(), tmpdir()].every((path) =>
    path.includes(' '),
  ),
  'forced color': process.env['FORCE_COLOR'] === '1' && process.env['NO_COLOR'] === undefined,
  'a soft limit of 256 files': openFiles === '256',
  'a time zone with a half-hour offset': new Date().getTimezoneOffset() % 60 !== 0,
  'a locale with a decimal comma': (1.5).toLocaleString() === '1,5',
};
const missing = Object.entries(conditions).flatMap(([name, holds]) => (holds ? [] : [name]));
if (missing.length === 0) console.error(`laptop conditions: ${Object.keys(conditions).join(', ')}`);
else console.error(`FAILED: these laptop conditions do not hold: ${missing.join(', ')}`);
process.exitCode = missing.length === 0 ? 0 : 1;
