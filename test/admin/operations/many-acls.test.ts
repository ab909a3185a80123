/** Goal: the work for deleting ACLs grows linearly, and each ACL of a large deletion gets its true outcome. */
import { expect, onTestFinished, test } from 'vitest';
import { ApiKey } from '../../../src/common/protocol/api-keys.ts';
import { parseTokenPrincipal } from '../../../src/common/security/delegation-tokens.ts';
import { nodeAuthorizer } from '../../../src/server/broker/security/authorizer.ts';
import type { ControllerState } from '../../../src/server/metadata/controller/controller-state.ts';
import { processDeleteAcls } from '../../../src/server/metadata/controller/security/acls.ts';
import type { MetadataLoader } from '../../../src/server/metadata/metadata-loader.ts';
import { metadataRecord } from '../../../src/server/metadata/metadata-record.ts';
import { SecurityImage, type SecurityRecord } from '../../../src/server/metadata/security-image.ts';
import { DelayingProxy } from '../../support/delaying-proxy.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { ottla, ottlaWith } from '../../support/ottla.ts';
import { answerPrompts } from '../../support/prompts.ts';
import { SecuredBroker } from '../../support/secured-broker.ts';

const times = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

/** Deletes ACLs with one filter each, and authorizes before each request. Returns how often a field of an ACL was read. */
function readsToDelete(count: number, filtersPerRequest: number, openFields: object): number {
  let reads = 0;
  const image = { security: new SecurityImage() };
  const entry = { operation: 3, permissionType: 3, unknownTaggedFields: undefined };
  const filters = times(count, (i) => {
    const acl = {
      ...entry,
      id: `${i}`,
      resourceType: 2,
      resourceName: `t${i}`,
      patternType: 3,
      principal: `User:u${i}`,
      host: '*',
    };
    const record = metadataRecord('AccessControlEntryRecord', acl);
    const body = new Proxy(record.body, { get: (target, field) => ++reads && Reflect.get(target, field) });
    image.security.apply({ ...record, body });
    return {
      ...entry,
      resourceTypeFilter: 2,
      resourceNameFilter: acl.resourceName,
      patternTypeFilter: 3,
      principalFilter: acl.principal,
      hostFilter: '*',
      ...openFields,
    };
  });
  const loader = { image, addPublisher() {} } as unknown as MetadataLoader;
  const authorizer = nodeAuthorizer({ superUsers: new Set(), allowIfNoAclFound: false }, loader, () => true);
  for (let i = 0; i < count; i += filtersPerRequest) {
    const permissions = authorizer.permissionsOf(parseTokenPrincipal(`User:u${i}`), '127.0.0.1');
    expect(permissions.allowsAny('READ', 'TOPIC')).toBe(true);
    const request = { filters: filters.slice(i, i + filtersPerRequest), unknownTaggedFields: undefined };
    for (const record of processDeleteAcls({ image } as ControllerState, request).records)
      image.security.apply(record as SecurityRecord);
    authorizer.aclsChanged();
    expect(permissions.authorizedOperations('TOPIC', `t${i}`)).toBe(0);
  }
  expect(image.security.acls.size).toBe(0);
  return reads;
}

test.each([
  ['exact filters in one request', 1000, {}],
  ['one exact filter in each request', 1, {}],
  ['filters for principals', 1000, { resourceNameFilter: null, operation: 1 }],
  ['filters for resources', 1000, { principalFilter: null, patternTypeFilter: 1 }],
  ['filters of the pattern type match', 1000, { principalFilter: null, patternTypeFilter: 2 }],
])('the controller and the authorizer do linear work for %s', (_, perRequest, openFields) => {
  expect(readsToDelete(500, perRequest, openFields)).toBeLessThanOrEqual(
    5 * readsToDelete(100, perRequest, openFields),
  );
});

async function startBroker(): Promise<string> {
  const broker = await SecuredBroker.start();
  onTestFinished(() => broker.close());
  return broker.address('PLAINTEXT');
}

test.each(IS_FULL_RUN ? [20] : [3])(
  '%d,000 ACLs are created and deleted in batches',
  async (thousands) => {
    const proxy = await DelayingProxy.start(await startBroker());
    onTestFinished(() => proxy.close());
    const run = ottlaWith({ address: proxy.bootstrap });
    const topics = `-t ${times(100 * thousands, (i) => `t${i}`)}`;
    await run('acls create --operation read --allow-principal u0 -t kept');
    expect(
      (await run(`acls create --operation read ${topics} ${times(10, (i) => `--allow-principal u${i}`).join(' ')}`))
        .code,
    ).toBe(0);
    const { code, stdout } = await run(`acls delete --yes ${topics}`);
    expect([code, stdout.trim().split('\n').at(-1)]).toEqual([0, `Deleted ${thousands},000 ACLs.`]);
    expect(proxy.takeTraffic().requests).toMatchObject({ DeleteAcls: 4 * thousands });
    expect(JSON.parse((await run('acls --json')).stdout)).toMatchObject([{ resourceName: 'kept' }]);
  },
  120_000,
);

test('kafka-acls --remove --force sends a request for each resource', async () => {
  const proxy = await DelayingProxy.start(await startBroker());
  onTestFinished(() => proxy.close());
  await ottla('kafka-acls --remove --force --topic a --topic b', { address: proxy.bootstrap });
  expect(proxy.takeTraffic().requests).toMatchObject({ DeleteAcls: 2 });
});

let confirm: () => Promise<boolean>;
answerPrompts(() => confirm());

test('an ACL that is created during the confirmation stays', async () => {
  const address = await startBroker();
  const create = (operation: string) =>
    ottla(`acls create --allow-principal bob -t a --operation ${operation}`, { address });
  await create('read');
  confirm = async () => (await create('write')).code === 0;
  expect(await ottla('acls delete --principal bob', { address, terminal: true })).toMatchObject({ code: 0 });
  expect(JSON.parse((await ottla('acls --json', { address })).stdout)).toMatchObject([{ operation: 'WRITE' }]);
});

test('after a batch without a response, each ACL has its true outcome', async () => {
  let batches = 0;
  const address = await startBroker();
  const proxy = await DelayingProxy.start(address, {
    rewrite: (response, request) =>
      request.readInt16BE(0) === ApiKey.DeleteAcls && ++batches > 1 ? response.subarray(0, 6) : response,
  });
  onTestFinished(() => proxy.close());
  await ottla(`acls create --operation read --allow-principal bob -t ${times(510, (i) => `t${i}`)}`, { address });
  const { code, stdout } = await ottla('acls delete --principal bob -y --json -X retries=0', {
    address: proxy.bootstrap,
  });
  const left: object[] = JSON.parse((await ottla('acls --json', { address })).stdout);
  expect([code, left.length]).toEqual([1, 10]);
  expect(JSON.parse(stdout)).toMatchObject([
    ...Array(500).fill({ outcome: 'done', deleted: true }),
    ...left.map((acl) => ({ ...acl, outcome: 'refused', deleted: false })),
  ]);
});
