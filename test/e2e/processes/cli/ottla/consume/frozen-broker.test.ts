/** Goal: consumers do not wait out the request timeout of a frozen broker that the cluster has fenced. */
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../../../../../src/index.ts';
import { ottlaWith } from '../../../../../support/ottla.ts';
import { IS_WINDOWS } from '../../../../../support/system.ts';
import { NEVER_MS, until } from '../../../../../support/wait.ts';

test.skipIf(IS_WINDOWS)(
  'consumers continue at the new leader, and name a partition that has none',
  async () => {
    await using cluster = await startCluster({ brokers: 3 });
    const [address] = cluster.bootstrapServers.split(',');
    const ottla = ottlaWith({ address });
    const patient = `--command-property request.timeout.ms=${NEVER_MS}`;
    await ottla('topics --create --topic replicated --replica-assignment 2:1:3');
    await ottla('topics --create --topic single --replica-assignment 2');
    await ottla('ready --topic replicated --topic single --wait 60s');
    for (const topic of ['replicated', 'single']) await ottla(`produce ${topic}`, { stdin: 'before\n' });
    const own = ottla(`consume replicated ${patient}`).io;
    const kafkas = ottla(`console-consumer --topic single --partition 0 --offset 0 ${patient}`).io;
    for (const io of [own, kafkas]) onTestFinished(() => io.interrupt('SIGINT'));
    await until('both read', () => own.stdout.text !== '' && kafkas.stdout.text !== '');

    await cluster.pause(2);
    await until('the partition is named', () => kafkas.stderr.text.includes('single-0 has no leader'));
    await ottla('produce replicated', { stdin: 'after\n' });
    await until('the new leader serves', () => own.stdout.text.includes('after'));
    expect(own.stdout.text).toBe('before\nafter\n');
  },
  180_000,
);
