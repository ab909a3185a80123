/** Goal: kafka-delegation-tokens prints Kafka's text for scripts and plain text for people, and shows each user the right tokens. */

import { expect, test } from 'vitest';
import { tool } from '../../../src/cli/kafka/delegation-tokens/command.ts';
import { SecuredBroker } from '../../support/secured-broker.ts';
import { sharedSetup } from '../../support/shared-setup.ts';

const CREATE = '--create --max-life-time-period -1';
const DATE = String.raw`\d{4}-\d\d-\d\dT\d\d:\d\d`;
const TITLES =
  'TOKENID         HMAC                           OWNER           REQUESTER       RENEWERS                  ISSUEDATE       EXPIRYDATE      MAXDATE        ';

let broker: SecuredBroker;
sharedSetup(async () => {
  broker = await SecuredBroker.start();
  return () => broker.close();
});

async function json<T>(user: string, line: string): Promise<T> {
  return JSON.parse((await broker.run(tool, user, `${line} --output json`)).stdout);
}
const create = (user: string, more = '') => json<{ tokenId: string; hmac: string }>(user, CREATE + more);
const visibleTo = async (user: string, more = '') =>
  (await json<{ tokenId: string }[]>(user, `--describe${more}`)).map(({ tokenId }) => tokenId);

test('a script gets the text of Kafka for the whole life of a token', async () => {
  const { stdout } = await broker.run(tool, 'alice', `${CREATE} --renewer-principal User:bob`);
  const [calling, created, , titles, , row = ''] = stdout.split('\n');
  const [tokenId, hmac] = row.split(' ');
  expect([calling, created, titles]).toEqual([
    'Calling create token operation with renewers :[User:bob] , max-life-time-period :-1',
    `Created delegation token with tokenId : ${tokenId}`,
    TITLES,
  ]);
  expect(row).toMatch(new RegExp(`^\\S{22} \\S{88} User:alice {6}User:alice {6}\\[User:bob] {15}( ${DATE}){3}$`));
  expect((await broker.run(tool, 'alice', '--describe --owner-principal User:bob')).stdout).toBe(
    `Calling describe token operation for owners: [User:bob]\nTotal number of tokens : 1\n${TITLES}\n\n${row}\n`,
  );
  const renewed = await broker.run(tool, 'bob', `--renew --hmac ${hmac} --renew-time-period 9223372036854775807`);
  expect(renewed.stdout).toMatch(
    new RegExp(`:9223372036854775807\nCompleted renew operation. New expiry date : ${DATE}$`),
  );
  const expire = () => broker.run(tool, 'bob', `--expire --hmac ${hmac} --expiry-time-period -1`);
  expect((await expire()).stdout).toContain('Completed expire operation.');
  expect(await expire()).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('DelegationTokenNotFoundException'),
  });
});

test("another user's token needs CreateTokens to make it, and Describe or DescribeTokens to see it", async () => {
  const rejected = await broker.run(tool, 'bob', `${CREATE} --owner-principal User:dora`, { terminal: true });
  expect(rejected.stderr).toContain('--allow-principal User:bob --operation CreateTokens --user-principal User:dora\n');
  await broker.allow('bob', '--operation CreateTokens --user-principal User:dora');
  const first = await create('bob', ' --owner-principal User:dora');
  const second = await create('admin', ' --owner-principal User:dora');
  expect([await visibleTo('bob'), await visibleTo('carol')]).toEqual([[first.tokenId], []]);
  await broker.allow('bob', `--operation Describe --delegation-token ${second.tokenId}`);
  await broker.allow('carol', '--operation DescribeTokens --user-principal User:dora');
  for (const user of ['bob', 'carol']) expect(await visibleTo(user)).toEqual([first.tokenId, second.tokenId]);
  expect(await visibleTo('carol', ' --owner-principal User:admin')).toEqual([second.tokenId]);
});

test('a person gets the settings to authenticate, a table without secrets, and plain errors', async () => {
  const terminal = { terminal: true, columns: 60 };
  const { stdout } = await broker.run(tool, 'alice', CREATE, terminal);
  const [, tokenId = '', hmac = ''] = /username="(.{22})" password="(.{88})" tokenauth="true";$/m.exec(stdout) ?? [];
  const table = (await broker.run(tool, 'alice', '--describe', terminal)).stdout;
  expect(table).toContain(`${tokenId}  User:alice`);
  expect(table).not.toContain(hmac.slice(0, 6));
  expect((await broker.run(tool, 'carol', `--renew --hmac ${hmac} --renew-time-period -1`, terminal)).stderr).toBe(
    'kafka-delegation-tokens: only the owner and the renewers of a token may renew or expire it\n',
  );
});

test.each([
  ['--create --describe', 'Command must include exactly one action: --create, --renew, --expire or --describe\n'],
  ['--describe --hmac x', `Option "[describe]" can't be used with option "[hmac]"\n`],
  ['--expire --hmac A-A --expiry-time-period -1', 'Illegal base64 character 2d\n'],
  [`${CREATE} --renewer-principal bob`, 'expected a string in format principalType:principalName but got bob\n'],
  [`${CREATE} --renewer-principal Group:x`, 'org.apache.kafka.common.errors.InvalidPrincipalTypeException: '],
])('%s is rejected', async (line, text) => {
  const { code, stderr } = await broker.run(tool, 'alice', line);
  expect([code, stderr.slice(0, text.length)]).toEqual([1, text]);
});
