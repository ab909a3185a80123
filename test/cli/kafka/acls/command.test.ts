/** Goal: kafka-acls adds, lists and removes ACLs with Kafka's text, and shows a person what it is about to remove. */

import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { tool } from '../../../../src/cli/kafka/acls/command.ts';
import { answerPrompts } from '../../../support/prompts.ts';
import { SecuredBroker } from '../../../support/secured-broker.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const person = { answer: false };
answerPrompts(() => person.answer);

let broker: SecuredBroker;
sharedSetup(async () => {
  broker = await SecuredBroker.start();
  return () => broker.close();
});

const run = (line: string, terminal = false) => broker.run(tool, 'admin', line, { terminal });
async function listed(line: string): Promise<string[]> {
  const acls: Record<string, string>[] = JSON.parse((await run(`--list ${line} --output json`)).stdout);
  return acls.map((acl) => `${acl['resourceType']} ${acl['resourceName']} ${acl['operation']}`).sort();
}

test('an ACL is added once, listed on brokers and controllers, and removed only with --force in a script', async () => {
  const acl = '--deny-principal User:x --deny-host 10.0.0.0/8 --operation read --topic one';
  const pattern = 'ResourcePattern(resourceType=TOPIC, name=one, patternType=LITERAL)';
  const entry = '(principal=User:x, host=10.0.0.0/8, operation=READ, permissionType=DENY)';
  expect((await run(`--add ${acl}`)).stdout).toBe(`Adding ACLs for resource \`${pattern}\`: \n \t${entry}\n\n`);
  expect((await run(`--add ${acl}`)).stdout).toBe(`Acl (pattern=${pattern}, entry=${entry}) already exists.\n`);
  const unforced = await run(`--remove ${acl}`);
  expect(unforced).toMatchObject({ code: 1, stdout: expect.stringMatching(/^Are you sure you want to remove ACLs: /) });
  const onController = ['--bootstrap-controller', broker.address('CONTROLLER'), '--list', '--topic', 'one'];
  for (const { stdout } of [await run('--list --topic one'), await runCaptured(tool, onController)]) {
    expect(stdout).toBe(`Current ACLs for resource \`${pattern}\`:\n\t${entry}\n\n`);
  }
  expect(await run(`--remove ${acl} --force`)).toEqual({ code: 0, stdout: '', stderr: '' });
  expect(await listed('--topic one')).toEqual([]);
});

test('--producer and --consumer stand for the operations of these roles', async () => {
  await broker.allow('both', '--producer --idempotent --consumer --topic t --group g --transactional-id x');
  expect(await listed('--principal User:both')).toEqual([
    'CLUSTER kafka-cluster IDEMPOTENT_WRITE',
    'GROUP g READ',
    ...['CREATE', 'DESCRIBE', 'READ', 'WRITE'].map((operation) => `TOPIC t ${operation}`),
    'TRANSACTIONAL_ID x DESCRIBE',
    'TRANSACTIONAL_ID x WRITE',
  ]);
});

test('a person sees the ACLs that a filter matches, and they go only after a yes', async () => {
  await broker.allow('y', '--operation Read --group team- --resource-pattern-type prefixed');
  const remove = () => run('--remove --group team-a --resource-pattern-type match', true);
  const declined = await remove();
  expect(stripVTControlCharacters(declined.stdout)).toBe(
    'RESOURCE               PRINCIPAL  ACCESS  OPERATIONS\ngroup team-* (prefix)  User:y     allow   Read\n',
  );
  expect([declined.code, await listed('--principal User:y')]).toEqual([1, ['GROUP team- READ']]);
  person.answer = true;
  expect([(await remove()).code, await listed('--principal User:y')]).toEqual([0, []]);
  expect((await remove()).stdout).toBe('No ACL matches, so nothing was removed.\n');
});

test.each([
  ['--add --allow-principal y --topic t', 'expected a string in format principalType:principalName but got y'],
  ['--add --allow-principal User:y --allow-host 10.0.0.0/33 --topic t', "Invalid CIDR notation '10.0.0.0/33'"],
  ['--add --allow-principal User:y --operation Any --topic t', 'operation must not be ANY'],
  ['--add --allow-principal User:y --operation Write --group g', 'ResourceType GROUP only supports operations ['],
  ['--add --topic t', 'You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.'],
])('%s is rejected', async (line, text) => {
  const { code, stdout, stderr } = await run(line);
  expect([code, stdout + stderr]).toEqual([1, expect.stringContaining(text)]);
});
