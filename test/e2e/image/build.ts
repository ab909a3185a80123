/** Builds the image with buildah, on a base that is made of this machine's Debian packages and its Node. Nothing is pulled. */
import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isMissing, repository, run } from '../../support/processes.ts';

/** Each of these packages is in node:26-slim, so the base cannot hide that a program is missing there. */
const PACKAGES = 'bash coreutils dash grep gzip hostname mawk sed tar util-linux';

/** Writes the base into the directory $1, with the Node $2 and the npm $3. */
const MAKE_BASE = `
  mkdir -p "$1"/{usr/{bin,sbin,lib,lib64,local/{bin,lib/node_modules}},etc,root,home,opt,var,mnt,dev,proc,tmp}
  cd "$1"
  chmod 1777 tmp
  ln -s usr/{bin,sbin,lib,lib64} .
  mapfile -t programs < <(dpkg -L ${PACKAGES} | grep -E '^(/usr)?/bin/.')
  cp -P "\${programs[@]}" usr/bin
  ln -s mawk usr/bin/awk
  cp "$2" usr/local/bin/node
  cp -r "$3" usr/local/lib/node_modules/npm
  for name in npm npx; do ln -s "../lib/node_modules/npm/bin/$name-cli.js" "usr/local/bin/$name"; done
  { ldd "\${programs[@]}" "$2" 2>/dev/null || true; dpkg -L libc6 | grep -E '/lib(rt|dl|pthread|util|resolv)\\.so'; } |
    grep -oE '/[^ ]*\\.so[.0-9]*' | sort -u | while read -r library; do install -D "$library" ".$library"; done
  printf 'root:x:0:0::/root:/bin/bash\\nnode:x:1000:1000::/home/node:/bin/bash\\n' >etc/passwd
  printf 'root:x:0:\\nnode:x:1000:\\n' >etc/group
  # Node's libraries may be outside the standard directories.
  cp /etc/ld.so.cache etc
  echo 'hosts: files' >etc/nsswitch.conf`;

/** The part of an image's configuration that decides how a container starts. */
interface ImageConfig {
  readonly Env: readonly string[];
  readonly User: string;
  readonly WorkingDir: string;
  readonly Entrypoint?: readonly string[] | null;
  readonly Cmd: readonly string[];
  readonly Volumes?: Readonly<Record<string, unknown>>;
}

export interface Image {
  /** The directory with the files of the image. */
  readonly root: string;
  /** The directory with the files of its base. */
  readonly base: string;
  readonly config: ImageConfig;
  readonly buildLog: string;
}

/** True when this machine cannot build and start the image. Only root can become the image's user. */
export function cannotRunImage(): boolean {
  if (isMissing('buildah', 'dpkg', 'npm', 'unshare', 'nsenter', 'ip', 'nft', 'kcat', 'curl')) return true;
  if (process.getuid?.() === 0) return false;
  if (process.env['OTTLA_INTEROP'] === 'required') throw new Error('the tests of the image must run as root');
  return true;
}

/** Returns the output of a command. Throws when it fails. */
export async function outputOf(program: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, { timeoutMs: 800_000 });
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} ended with ${code}: ${stdout} ${stderr}`);
  return stdout.trim();
}

/** All files are written below `directory`. */
export async function buildImage(directory: string): Promise<Image> {
  const storage = [
    '--root',
    join(directory, 'storage'),
    '--runroot',
    join(directory, 'run'),
    '--storage-driver',
    'vfs',
  ];
  // buildah's mounts and connections stay in namespaces that end with it.
  const buildah = (...args: string[]): Promise<string> =>
    outputOf('unshare', '--mount', '--net', 'env', `TMPDIR=${directory}`, 'buildah', ...storage, ...args);
  const base = join(directory, 'base');
  const npm = dirname(dirname(realpathSync(await outputOf('sh', '-c', 'command -v npm'))));
  await outputOf('bash', '-euo', 'pipefail', '-c', MAKE_BASE, 'bash', base, process.execPath, npm);
  const empty = await buildah('from', 'scratch');
  await outputOf('cp', '-a', `${base}/.`, await buildah('mount', empty));
  // The entry point is like that of the real base, which the image must remove.
  const path = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
  await buildah('config', '--env', path, '--entrypoint', '["docker-entrypoint.sh"]', '--cmd', 'node', empty);
  await buildah('commit', '--quiet', '--rm', empty, 'base');

  // The build takes its packages from the cache that `npm ci` has filled on this machine.
  const home = join(directory, 'home');
  const cache = join(await outputOf('npm', 'config', 'get', 'cache'), '_cacache');
  if (!existsSync(cache)) throw new Error(`${cache} is missing; run npm ci first`);
  mkdirSync(join(home, '.npm/_cacache'), { recursive: true });
  writeFileSync(join(home, '.npmrc'), 'offline=true\nupdate-notifier=false\n');
  const log = join(directory, 'build.log');
  await buildah(
    ...['build', '--logfile', log, '--isolation', 'chroot', '--pull-never', '--build-arg', 'BASE=localhost/base'],
    ...['--volume', `${home}:/root`, '--volume', `${cache}:/root/.npm/_cacache`],
    ...['-f', 'image/Containerfile', '-t', 'ottla', repository],
  );
  const { config } = JSON.parse(await buildah('inspect', '--type', 'image', 'ottla')).OCIv1;
  return {
    root: await buildah('mount', await buildah('from', '--pull-never', 'ottla')),
    base,
    config,
    buildLog: readFileSync(log, 'utf8'),
  };
}
