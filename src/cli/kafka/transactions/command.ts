import type { Properties } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { KAFKA_COMMIT, KAFKA_VERSION } from '../../java/kafka-version.ts';
import { clientSettings } from '../../targeting/command-config.ts';
import { addressOf, withAdmin } from '../admin/admin-session.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { type ArgparseSpec, argparseTool } from '../parsers/argparse/command.ts';
import { requestFailure } from './failure.ts';
import { TRANSACTIONS_PARSER } from './options.ts';

const SPEC: ArgparseSpec = {
  name: 'kafka-transactions',
  summary: 'Show transactions and end those that hang',
  supportsJsonOutput: true,
  parser: TRANSACTIONS_PARSER,
  helpExitCode: 1,
  reasonFor: ({ subcommand, unknownFlag = '' }) =>
    subcommand?.name === 'abort' && /^--transactional-?id$/i.test(unknownFlag)
      ? 'abort is for a transaction that hangs in one partition. To abort the transaction of an id, use ' +
        'forceTerminateTransaction --transactionalId ID'
      : undefined,
  connects: { writes: ['abort', 'forceTerminateTransaction'], deletesData: ['abort', 'forceTerminateTransaction'] },
  mapError: errorWithStackTrace,
  version: `${KAFKA_VERSION} (Commit:${KAFKA_COMMIT})`,
  examples: {
    '--bootstrap-server localhost:9092 list': 'List transactional IDs',
    '--bootstrap-server localhost:9092 describe --transactional-id payments': 'Describe one',
    '--bootstrap-server localhost:9092 forceTerminateTransaction --transactionalId payments':
      'Abort the open transaction of a producer that is gone',
    '--bootstrap-server localhost:9092 find-hanging --broker-id 1': 'Find hanging transactions',
  },
};

function adminProperties(io: CommandContext): Properties {
  try {
    return clientSettings(io);
  } catch (error) {
    throw requestFailure('Failed to load admin client properties', error);
  }
}

export const tool = argparseTool(SPEC, async (parsed, io) => {
  const address = { ...addressOf(parsed), properties: adminProperties(io) };
  const [{ SUBCOMMANDS }, { checkResourcesExist }] = await Promise.all([
    import('./subcommands.ts'),
    import('./checks.ts'),
  ]);
  await withAdmin(io, address, async (admin) => {
    await checkResourcesExist({ admin, parsed, io });
    await SUBCOMMANDS[parsed.subcommand ?? '']?.({ admin, parsed, io });
  });
});
