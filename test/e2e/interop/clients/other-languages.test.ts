/** Goal: the examples of docs/guides/other-languages.md pass as printed in a new project, and fail when the record is another. */
import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, test } from 'vitest';
import { printedCommand, writeExample } from '../../../support/guide-examples.ts';
import { isMissing, repository } from '../../../support/processes.ts';
import { projectOfTest, runAsUser, succeed } from '../packages/installs.ts';

const printed = (command: string) => printedCommand('other-languages.md', command);
const env = { PATH: `${join(repository, 'bin')}${delimiter}${process.env['PATH']}` };

function produceCoffee(file: string): void {
  writeFileSync(file, readFileSync(file, 'utf8').replace('["tea"]', '["coffee"]'));
}

test.skipIf(isMissing('go'))('the Go example passes, also a second time on the same broker', async () => {
  const options = { cwd: projectOfTest(), env };
  await succeed(['go', 'mod', 'init', 'orders'], options);
  writeExample('go', options.cwd);
  const command = printed('ottla exec -- go test -count=1 -p 1 ./...');
  expect(await succeed(command, options)).toMatch(/^ok\s+orders/);
  const twice = await succeed([...command, '-v', '-count=2'], options);
  expect(twice.match(/^--- PASS: TestOrderArrives/gm)).toHaveLength(2);
  produceCoffee(join(options.cwd, 'orders_test.go'));
  expect(await runAsUser(command, options)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('unexpected records'),
  });
});

test.skipIf(isMissing('cargo'))('the Rust example passes', async () => {
  const options = { cwd: projectOfTest(), env };
  await succeed(['cargo', 'init', '--name', 'shop'], options);
  await succeed(printed('cargo add --dev ureq@3 --no-default-features'), options);
  await succeed(printed('cargo add --dev serde_json'), options);
  writeExample('rust', options.cwd);
  const command = printed('ottla exec -- cargo test -- --test-threads=1');
  expect(await succeed(command, options)).toContain('test order_arrives ... ok');
  produceCoffee(join(options.cwd, 'tests/orders.rs'));
  expect((await runAsUser(command, options)).stdout).toContain('test order_arrives ... FAILED');
});
