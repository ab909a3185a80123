import { option } from '../../framework/options/option.ts';
import { printLogs } from '../../instances/follow-logs.ts';
import { processesOf } from './context.ts';
import { logsOf } from './print.ts';
import { defineSubcommand, SERVICES_ARGUMENT } from './subcommand.ts';

export const logs = defineSubcommand<{ readonly follow?: true; readonly tail: string; readonly logPrefix: boolean }>({
  name: 'logs',
  summary: 'Print the logs of the brokers',
  description: 'The logs are text, also with --output json.',
  arguments: SERVICES_ARGUMENT,
  options: () => [
    option('-f, --follow', 'Keep printing new lines'),
    option('-n, --tail <n>', 'Number of last lines to print of each log').default('all'),
    option('--no-log-prefix', 'Leave out the service names'),
  ],
  ignoredOptions: '-t, --timestamps | --no-color | --since <time> | --until <time> | --index <n>',
  examples: { 'ottla compose logs --follow kafka': 'Follow the log of one service' },
  exitCodes: { 130: 'Ctrl-C has ended --follow' },
  async run(context, services, { follow, tail, logPrefix }) {
    const lines = /^\d+$/.test(tail) ? Number(tail) : undefined;
    await printLogs(logsOf(processesOf(context, services), logPrefix), { lines, follow }, context.io);
    return { exitCode: follow ? 130 : 0 };
  },
});
