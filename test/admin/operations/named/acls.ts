/** The model of `ottla acls`. Around each ACL that a filter can name, the state has neighbours that differ in one field. */
import type { AclEntry, Admin } from 'kafkajs';
import { expect } from 'vitest';
import type { Random } from '../../../../src/common/base/random.ts';
import { pick } from '../cases.ts';
import { adminOf, type Model, runJson, SOON } from './target.ts';

const CODES = {
  TOPIC: 2,
  GROUP: 3,
  TRANSACTIONAL_ID: 5,
  LITERAL: 3,
  PREFIXED: 4,
  DENY: 2,
  ALLOW: 3,
  ALL: 2,
  READ: 3,
  WRITE: 4,
  DESCRIBE: 8,
};
const { TOPIC, GROUP, TRANSACTIONAL_ID, LITERAL, PREFIXED, DENY, ALLOW, ALL, READ, WRITE, DESCRIBE } = CODES;
const [HOST, OTHER_HOST] = ['192.0.2.1', '192.0.2.10'];

/** Some options, and the ACLs that they let pass. */
type Clause = readonly [words: readonly string[], passes: (acl: AclEntry) => boolean];
const NO_CLAUSE: Clause = [[], () => true];

const textsOf = (acls: readonly AclEntry[]): string[] =>
  acls
    .map((it) =>
      [
        it.resourceType,
        it.resourceName,
        it.resourcePatternType,
        it.principal,
        it.host,
        it.operation,
        it.permissionType,
      ].join(' | '),
    )
    .sort();

function reportedIn(json: readonly Record<keyof AclEntry | 'patternType', keyof typeof CODES>[]): string[] {
  return textsOf(
    json.map((it) => ({
      ...it,
      resourceType: CODES[it.resourceType],
      resourcePatternType: CODES[it.patternType],
      operation: CODES[it.operation],
      permissionType: CODES[it.permissionType],
    })),
  );
}

async function read(admin: Admin): Promise<AclEntry[]> {
  const { resources } = await admin.describeAcls({
    resourceType: 1,
    resourcePatternType: 1,
    operation: 1,
    permissionType: 1,
  });
  return resources.flatMap(({ acls, ...resource }) => acls.map((acl) => ({ ...resource, ...acl })));
}

function generateState(user: string, name: string): AclEntry[] {
  const center = {
    resourceType: TOPIC,
    resourceName: name,
    resourcePatternType: LITERAL,
    principal: `User:${user}`,
    host: HOST,
    operation: READ,
  };
  const differences: Partial<AclEntry>[] = [
    {},
    ...[GROUP, TRANSACTIONAL_ID].map((resourceType) => ({ resourceType })),
    ...[`${name}x`, name.slice(0, -1), name.toUpperCase(), '*'].map((resourceName) => ({ resourceName })),
    ...[name, `${name}x`, name.slice(0, -1)].map((resourceName) => ({ resourceName, resourcePatternType: PREFIXED })),
    ...[`User:${user}x`, `User:${user.toUpperCase()}`, `Group:${user}`, 'User:*'].map((principal) => ({ principal })),
    ...[OTHER_HOST, '*'].map((host) => ({ host })),
    ...[WRITE, DESCRIBE, ALL].map((operation) => ({ operation })),
  ];
  return [ALLOW, DENY].flatMap((permissionType) => differences.map((it) => ({ ...center, permissionType, ...it })));
}

/** Each combination of a principal and a host, with a random resource and operation. All clauses of a filter must hold. */
function generateFilters(random: Random, user: string, name: string): Clause[][] {
  const isUser = (acl: AclEntry): boolean => acl.principal === `User:${user}`;
  const isOn = (acl: AclEntry, type: number, ...names: string[]): boolean =>
    acl.resourceType === type && names.includes(acl.resourceName);
  const isFrom = (acl: AclEntry, side: number, host: string): boolean =>
    acl.permissionType === side && acl.host === host;
  const isPrefixed = (acl: AclEntry): boolean => acl.resourcePatternType === PREFIXED;
  const list = (...items: string[]): string => items.join(pick(random, [',', ' ']));
  const principals: Clause[] = [
    [['--principal', user], isUser],
    [
      ['--principal', `User:${user}`, '--principal', `${user}x`],
      (acl) => isUser(acl) || acl.principal === `User:${user}x`,
    ],
    [['--allow-principal', user], (acl) => isUser(acl) && acl.permissionType === ALLOW],
    [['--deny-principal', user], (acl) => isUser(acl) && acl.permissionType === DENY],
    NO_CLAUSE,
  ];
  const hosts: Clause[] = [
    [['--allow-host', HOST], (acl) => isFrom(acl, ALLOW, HOST)],
    [['--deny-host', HOST], (acl) => isFrom(acl, DENY, HOST)],
    [['--allow-host', HOST, '--deny-host', '*'], (acl) => isFrom(acl, ALLOW, HOST) || isFrom(acl, DENY, '*')],
    NO_CLAUSE,
  ];
  const resources = (): Clause[] => [
    [['-t', name], (acl) => isOn(acl, TOPIC, name)],
    [['-t', `${name}*`], (acl) => isOn(acl, TOPIC, name) && isPrefixed(acl)],
    [['-t', list(name, `${name}x`)], (acl) => isOn(acl, TOPIC, name, `${name}x`)],
    [['-g', name], (acl) => isOn(acl, GROUP, name)],
    [['-t', name, '--transactional-id', name], (acl) => isOn(acl, TOPIC, name) || isOn(acl, TRANSACTIONAL_ID, name)],
    [['-t', name, '--pattern-type', 'literal'], (acl) => isOn(acl, TOPIC, name) && !isPrefixed(acl)],
    [['-t', name, '--pattern-type', 'prefixed'], (acl) => isOn(acl, TOPIC, name) && isPrefixed(acl)],
    [
      ['-t', name, '--pattern-type', 'match'],
      (acl) => isOn(acl, TOPIC, name, isPrefixed(acl) ? name.slice(0, -1) : '*'),
    ],
  ];
  const operations = (): Clause[] => [
    [['--operation', 'read'], (acl) => acl.operation === READ],
    [['--operation', list('read', 'all')], (acl) => [READ, ALL].includes(acl.operation)],
    [['--producer'], (acl) => [WRITE, DESCRIBE].includes(acl.operation)],
    NO_CLAUSE,
  ];
  return principals.flatMap((principal) =>
    hosts.map((host) => [
      principal,
      host,
      principal !== NO_CLAUSE && random.int(3) === 0 ? NO_CLAUSE : pick(random, resources()),
      pick(random, operations()),
    ]),
  );
}

export const aclModel: Model = async (target, random) => {
  const admin = adminOf(target);
  const name = `acl-${random.int(2 ** 30)}`;
  const user = pick(random, [name, `${name}@example.com`, `CN=${name},O=Big Shop`]);
  const [foreign, own] = [await read(admin), generateState(user, name)];
  const all = [...foreign, ...own];
  const state = async (): Promise<string[]> => textsOf(await read(admin));
  const restore = async (acl: AclEntry[]): Promise<void> => {
    if (acl.length > 0) await admin.createAcls({ acl });
    await expect.poll(state, SOON).toEqual(textsOf(all));
  };
  await restore(own);
  for (const clauses of generateFilters(random, user, name)) {
    const filter = clauses.flatMap(([words]) => words);
    const matches = all.filter((acl) => clauses.every(([, passes]) => passes(acl)));
    for (const command of [['list'], ['delete', '--yes', '--if-exists']]) {
      const { code, json, line } = await runJson(target, ['acls', ...command, ...filter]);
      expect(code, line).toBe(0);
      expect(reportedIn(json), line).toEqual(textsOf(matches));
    }
    expect(await state(), filter.join(' ')).toEqual(textsOf(all.filter((acl) => !matches.includes(acl))));
    await restore(matches);
  }

  // No neighbour counts as the ACL in their middle.
  await admin.deleteAcls({ filters: own.slice(0, 1) });
  await expect.poll(state, SOON).toHaveLength(all.length - 1);
  const entry = ['--allow-principal', user, '--allow-host', HOST, '--operation', 'read'];
  const { json, line } = await runJson(target, ['acls', 'create', ...entry, '-t', `${name} ${name}x`]);
  expect(json, line).toMatchObject([{ created: true }, { created: false }]);
  expect(await state(), line).toEqual(textsOf(all));

  await admin.deleteAcls({ filters: own });
  await expect.poll(state, SOON).toEqual(textsOf(foreign));
};
