/** Goal: the help has what the manual teaches, and leaves out the older spellings. */
import { expect, test } from 'vitest';
import { readPage } from '../../support/doc-pages.ts';
import { ottla } from '../../support/ottla.ts';

test('start --help has the options that the README teaches', async () => {
  const lines = readPage('../README.md').match(/ottla start [^`"|#&\n]*/g) ?? [];
  const taught = lines.flatMap((line) => line.match(/--[a-z-]+/g) ?? []);
  expect(taught).toContain('--brokers');
  const listed = (await ottla('start --help')).stdout.match(/(?<=^ {2}(?:-\w, )?)--[a-z-]+/gm);
  const others = ['--topic', '--user', '--tls', '--allow-control', '--ephemeral', '--port'];
  expect(listed).toEqual(expect.arrayContaining([...taught, ...others]));
});

test('cluster --help leaves out the subcommands that start, stop, purge, ps and status replace', async () => {
  const listed = (await ottla('cluster --help')).stdout.split('Commands:')[1]?.match(/(?<=^ {2})\S+/gm);
  expect(listed).toEqual(expect.arrayContaining(['start', 'stop', 'kill']));
  for (const name of ['up', 'down', 'purge', 'list', 'status']) {
    expect(listed).not.toContain(name);
    expect((await ottla(`cluster ${name} --help`)).stdout).toContain(`Usage: ottla cluster ${name} `);
  }
  expect((await ottla('cluster stauts')).stderr).toMatch(/Did you mean.*status/s);
});
