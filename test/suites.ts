/** Divides the test files among the commands. docs/internals/development.md describes them. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** `npm run test:unit`: tests that need no build. */
export const UNIT = [
  'test/{base,client,configs,coordinator,groups,log,metadata,network,protocol,raft,records,share,tidy}/**/*.test.ts',
];

/** `npm run test:slow`: searches with chance, attacks, damaged files, and processes that wait for real timeouts. */
export const SLOW = [
  'test/behaviour/{crash,data-dir-lock,fairness,requests,secured-users}.test.ts',
  'test/behaviour/crash/logins.test.ts',
  'test/broker/{partitions/{disk-reserve,full-disk},small-files}.test.ts',
  'test/cluster/{compose/project,compose/security,everyday,like-kafka,lost-quorum,static-quorum,verbs}.test.ts',
  'test/control/force/cluster.test.ts',
  'test/control/{nodes,scenarios}.test.ts',
  'test/control/{faults,states}/cluster.test.ts',
  'test/control/seeds/fronts.test.ts',
  'test/log/damage.test.ts',
  'test/page/lost-majority.test.ts',
  'test/raft/chaos.test.ts',
  'test/registry/large-schemas.test.ts',
  'test/simulation/cluster.test.ts',
  'test/testing/process-end.test.ts',
  'test/tools/hostile-names.test.ts',
];

/** `npm run test:interop` */
export const WITH_FOREIGN_PROGRAMS = [
  'test/{ci,image,interop,platforms,releases}/**/*.test.ts',
  'test/scenes/live.test.ts',
];

/** `npm run test:strict-disk` runs these, and many tests of the other commands again. */
export const ON_STRICT_DISK = ['test/platforms/strict-disk/**'];

/** The files that cannot share their modules with others: those that replace a module, and one that tests the first use. */
export function isolatedFiles(): string[] {
  return readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .filter((path) =>
      /\bvi\.(?:mock|doMock|resetModules)\(/.test(readFileSync(join(import.meta.dirname, path), 'utf8')),
    )
    .map((path) => `test/${path.replaceAll('\\', '/')}`)
    .filter((path) => !SLOW.includes(path))
    .concat('test/behaviour/start-up.test.ts');
}
