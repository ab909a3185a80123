import type { CommandContext } from '../../framework/context.ts';
import { clientSettings } from '../../targeting/command-config.ts';
import { addressOf, withAdmin } from '../admin/admin-session.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { DELEGATION_TOKENS_OPTIONS, type TokensCommandLine } from './options.ts';

const CONNECTION_ARGS = '--bootstrap-server localhost:9092 --command-config client.properties';

const SPEC: CommandLineSpec<typeof DELEGATION_TOKENS_OPTIONS> = {
  name: 'kafka-delegation-tokens',
  summary: 'Create, renew and expire delegation tokens',
  supportsJsonOutput: true,
  options: DELEGATION_TOKENS_OPTIONS,
  helpMessage: 'This tool helps to create, renew, expire, or describe delegation tokens.',
  parserErrors: 'message and trace',
  connects: { writes: ['create', 'renew', 'expire'], deletesData: ['expire'] },
  mapError: errorWithStackTrace,
  examples: {
    [`${CONNECTION_ARGS} --create --max-life-time-period -1 --renewer-principal User:bob`]:
      'Create a token that another user can renew',
    [`${CONNECTION_ARGS} --describe`]: 'List your tokens',
    [`${CONNECTION_ARGS} --renew --hmac HMAC --renew-time-period -1`]: 'Renew a token',
    [`${CONNECTION_ARGS} --expire --hmac HMAC --expiry-time-period -1`]: 'Expire a token now',
  },
};

function check(line: TokensCommandLine, io: CommandContext): void {
  line.requireOneAction(['describe', 'create', 'renew', 'expire'], '--create, --renew, --expire or --describe');
  line.require('bootstrap-server');
  // The credentials may also come from a variable, from a profile or from -X.
  if (!line.has('command-config') && clientSettings(io).size === 0) line.require('command-config');
  if (line.has('create')) line.require('max-life-time-period');
  if (line.has('renew')) line.require('hmac', 'renew-time-period');
  if (line.has('expire')) line.require('hmac', 'expiry-time-period');
  line.forbidWith('create', 'hmac', 'renew-time-period', 'expiry-time-period');
  line.forbidWith('renew', 'renewer-principal', 'max-life-time-period', 'expiry-time-period', 'owner-principal');
  line.forbidWith('expire', 'max-life-time-period', 'renew-time-period', 'owner-principal');
  line.forbidWith('describe', 'renew-time-period', 'max-life-time-period', 'hmac', 'expiry-time-period');
}

export const tool = joptTool(SPEC, async (line, io) => {
  check(line, io);
  const { runAction } = await import('./actions.ts');
  await withAdmin(io, addressOf(line), (admin) => runAction({ admin, line, io }));
});
