/** Goal: every form of a mount gives the source and the target that `docker compose` uses. */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { hostPathOf, mountOf } from '../../../src/local/compose/document/mounts.ts';
import { readComposeFile } from '../../../src/local/compose/project/file.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { PROJECT_DIRECTORIES, writeMountCases } from './mount-cases.ts';

const root = createTempDir();
afterAll(() => removeTempDir(root));

test.each(PROJECT_DIRECTORIES)('the mounts of a project in the directory %s are resolved as by Docker', (name) => {
  const home = join(root, 'home');
  const { file, cases } = writeMountCases(join(root, name), home);
  const { services } = readComposeFile([file], nodeFileSystem, { HOME: home, USERPROFILE: home });
  expect(services.map(({ mounts: [mount] }, i) => ({ volume: cases[i]?.volume, ...mount }))).toEqual(
    cases.map((mount) => ({ ...mount, isExternal: !['', 'data'].includes(mount.source) })),
  );
});

test('a volume with a name of one letter is no drive', () => {
  expect(mountOf('v:/data')).toEqual({ source: 'v', target: '/data', isReadOnly: false, isExternal: false });
  expect(mountOf('v:/data:ro')).toEqual({ source: 'v', target: '/data', isReadOnly: true, isExternal: false });
});

test('a path in a container is found through the innermost mount, and not in a volume', () => {
  const [outer, inner] = [join(root, 'outer'), join(root, 'inner')];
  const mounts = [`${outer}:/etc`, `${inner}:/etc/kafka/`, 'data:/etc/data'].map((volume) => mountOf(volume));
  const paths = ['/etc/kafka/a/b.jks', '/etc/kafka', '/etc/kafka2', '/etc/data/x', '/opt'];
  expect(paths.map((path) => hostPathOf({ mounts }, path))).toEqual([
    ...[join(inner, 'a', 'b.jks'), inner, join(outer, 'kafka2')],
    ...[undefined, undefined],
  ]);
});
