import { AlterConfigOpType, ConfigResourceType, incrementalAlterConfigs } from '../../../client/admin/configs.ts';
import { shareConfig } from '../../../client/consumer/share/share-config.ts';
import { ShareConsumer } from '../../../client/consumer/share/share-consumer.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { restoreCommas } from '../../../common/base/text/lists.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import type { CommandContext } from '../../framework/context.ts';
import { GracefulShutdown } from '../../framework/graceful-shutdown.ts';
import { executionException, illegalArgument, javaMessageOf, javaTrace } from '../../java/errors.ts';
import { logLine } from '../../java/log-line.ts';
import { clientSettings } from '../../targeting/command-config.ts';
import { openAdminWith } from '../admin/admin-session.ts';
import { printEvent } from '../output/json-output.ts';
import { type ArgparseSpec, argparseTool, argumentFailure } from '../parsers/argparse/command.ts';
import { ArgumentError, type ParsedArguments } from '../parsers/argparse/parser.ts';
import { VERIFIABLE_SHARE_CONSUMER_PARSER } from './options.ts';
import { Reporter, type ReportSettings } from './reporter.ts';

const SPEC: ArgparseSpec = {
  name: 'kafka-verifiable-share-consumer',
  summary: 'Consume in a share group and report on what happens',
  parser: VERIFIABLE_SHARE_CONSUMER_PARSER,
  helpExitCode: 1,
  helpWithoutArguments: true,
  connects: { clientKinds: ['consumer', 'group'], writes: true },
  examples: {
    '--bootstrap-server localhost:9092 --topic t --group-id g --offset-reset-strategy earliest --max-messages 1000':
      'Report on the first thousand records of a topic',
  },
};
const LOGGER = 'org.apache.kafka.tools.VerifiableShareConsumer';
const MODES = ['AUTO', 'ASYNC', 'SYNC'] as const;
const TYPES = ['ACCEPT', 'RELEASE', 'REJECT', 'RENEW'] as const;

function reject(message: string): never {
  throw argumentFailure(VERIFIABLE_SHARE_CONSUMER_PARSER, new ArgumentError(message, undefined));
}

/** Like Java's `Enum.valueOf`, but case-insensitive. */
function constantOf<T extends string>(enumClass: string, constants: readonly T[], text: string): T {
  const name = text.trim().toUpperCase();
  const constant = constants.find((candidate) => candidate === name);
  if (constant !== undefined) return constant;
  // A terminal shows only the cause.
  const cause = new Error(`${JSON.stringify(text)} is none of ${constants.join(', ').toLowerCase()}`);
  throw Object.assign(illegalArgument(`No enum constant ${enumClass}.${name}`), { cause });
}

function settingsOf(args: ParsedArguments): ReportSettings {
  const mode = constantOf(`${LOGGER}.AcknowledgementMode`, MODES, args.valueOf('acknowledgement-mode') ?? '');
  const names = restoreCommas(args.valueOf('ack-pattern') ?? '')
    .split(',')
    .filter((name) => name !== '');
  const pattern = names.map((name) => constantOf('org.apache.kafka.clients.consumer.AcknowledgeType', TYPES, name));
  if (pattern.length > 0 && mode === 'AUTO')
    reject("--ack-pattern requires --acknowledgement-mode to be 'sync' or 'async', not 'auto'");
  if (pattern.length > 0 && pattern.every((type) => type === 'RENEW')) {
    reject(
      "--ack-pattern must contain at least one non-RENEW type; a pattern of only 'renew' would re-deliver every record indefinitely without ever resolving it",
    );
  }
  return { mode, pattern, maxMessages: args.numberOf('max-messages') ?? -1, verbose: args.has('verbose') };
}

function propertiesOf(args: ParsedArguments, io: CommandContext): Properties {
  try {
    const properties = clientSettings(io);
    properties.set('bootstrap.servers', args.valueOf('bootstrap-server') ?? '');
    return properties.set('group.id', args.valueOf('group-id') ?? '');
  } catch (error) {
    return reject(javaMessageOf(error));
  }
}

async function setOffsetReset(admin: KafkaClient, args: ParsedArguments, io: CommandContext): Promise<void> {
  const value = args.valueOf('offset-reset-strategy')?.toLowerCase() ?? '';
  if (value === '') return;
  if (value !== 'earliest' && value !== 'latest') throw illegalArgument(`Unknown auto offset reset strategy: ${value}`);
  const resource = { type: ConfigResourceType.GROUP, name: args.valueOf('group-id') ?? '' };
  const ops = [{ name: 'share.auto.offset.reset', op: AlterConfigOpType.SET, value }];
  const [error] = await incrementalAlterConfigs(admin, [{ resource, ops }]);
  if (error !== undefined) throw executionException(error);
  printEvent(io, 'offset_reset_strategy_set', { offsetResetStrategy: value });
}

export const tool = argparseTool(SPEC, async (args, io) => {
  const reporter = new Reporter(settingsOf(args), io);
  const properties = propertiesOf(args, io);
  // Validates the config, so that an invalid one fails before the first event is printed.
  shareConfig(properties);
  const admin = await openAdminWith(io, properties);
  let consumer: ShareConsumer | undefined;
  const stop = (): void => {
    printEvent(io, 'shutdown_requested');
    reporter.stop();
    admin.close();
    void consumer?.close();
  };
  const shutdown = new GracefulShutdown(io, stop, () => void consumer?.close(0));
  printEvent(io, 'startup_complete');
  try {
    await setOffsetReset(admin, args, io).finally(() => admin.close());
    consumer = await ShareConsumer.create(properties, [args.valueOf('topic') ?? ''], {
      environment: clientEnvironment(io),
      onAcknowledged: (result) => reporter.onAcknowledged(result),
    });
    await reporter.run(consumer);
  } catch (error) {
    if (shutdown.exitCode === undefined) {
      logLine(io, 'ERROR', 'Error during processing, terminating share consumer process: ', LOGGER);
      io.stderr.write(`${javaTrace(error)}\n`);
    }
  }
  await consumer?.close();
  printEvent(io, 'shutdown_complete');
  shutdown.release();
  // Kafka's tool prints this in its exit hook: at the very end, or earlier after a signal.
  if (shutdown.exitCode === undefined) printEvent(io, 'shutdown_requested');
  return shutdown.exitCode ?? 0;
});
