import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { describeCluster, unregisterController } from '../../../client/admin/cluster/cluster.ts';
import { addRaftVoter, describeMetadataQuorum, removeRaftVoter } from '../../../client/admin/cluster/quorum.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { hostAndPort } from '../../../common/base/hosts.ts';
import type { CommandContext } from '../../framework/context.ts';
import { javaMessageOf } from '../../java/errors.ts';
import { paddedTable } from '../../java/padded-table.ts';
import { uuidFromJavaText } from '../../java/uuid.ts';
import { printColoured, terminalTable } from '../../terminal/terminal.ts';
import { addressOf, withAdmin, withExecutionException } from '../admin/admin-session.ts';
import { errorWithStackTrace, terseError } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import { type ArgparseSpec, argparseTool } from '../parsers/argparse/command.ts';
import type { ParsedArguments } from '../parsers/argparse/parser.ts';
import { readControllerConfig } from './controller-config.ts';
import { METADATA_QUORUM_PARSER } from './options.ts';
import { REPLICATION_COLUMNS, REPLICATION_HEADERS, replicationRows, statusText } from './quorum-text.ts';

const SPEC: ArgparseSpec = {
  name: 'kafka-metadata-quorum',
  summary: 'Show and change the quorum of controllers',
  keywords: 'quorum controller raft',
  supportsJsonOutput: true,
  parser: METADATA_QUORUM_PARSER,
  helpExitCode: 0,
  connects: { writes: ['add-controller', 'remove-controller'], deletesData: ['remove-controller'] },
  mapError: errorWithStackTrace,
  examples: {
    '--bootstrap-server localhost:9092 describe --status': 'Show the quorum leader',
    '--bootstrap-server localhost:9092 describe --replication': 'Show the lag of each controller',
  },
};

async function describe(admin: KafkaClient, parsed: ParsedArguments, io: CommandContext): Promise<void> {
  const wantsStatus = parsed.has('status');
  if (wantsStatus && parsed.has('replication')) {
    throw terseError('Only one of --status or --replication should be specified with describe sub-command');
  }
  if (!wantsStatus && !parsed.has('replication')) {
    throw terseError('One of --status or --replication must be specified with describe sub-command');
  }
  if (wantsStatus && parsed.has('human-readable')) {
    throw terseError('The option --human-readable is only supported along with --replication');
  }
  const clusterId = wantsStatus ? (await withExecutionException(describeCluster(admin))).clusterId : '';
  const quorum = await withExecutionException(describeMetadataQuorum(admin));
  if (parsed.output === 'json') {
    printJson(io, { ...(wantsStatus ? { clusterId } : {}), ...quorum, nodes: Object.fromEntries(quorum.nodes) });
  } else if (wantsStatus) io.stdout.write(statusText(clusterId, quorum));
  else {
    const rows = replicationRows(quorum, parsed.has('human-readable') ? io.clock.nowMs() : undefined);
    const table = io.terminal.stdout
      ? terminalTable(REPLICATION_COLUMNS, rows, io.columns)
      : paddedTable(REPLICATION_HEADERS, rows);
    printColoured(io, await table);
  }
}

async function addController(admin: KafkaClient, parsed: ParsedArguments, io: CommandContext): Promise<void> {
  const file = parsed.valueOf('command-config');
  if (file === undefined) {
    throw terseError(
      'You must supply the configuration file of the controller you are adding when using add-controller.',
    );
  }
  const { id, directoryId, endpoints } = readControllerConfig(file, io);
  const dryRun = parsed.has('dry-run');
  if (!dryRun) await withExecutionException(addRaftVoter(admin, id, directoryId, endpoints));
  const texts = endpoints.map(({ listener, host, port }) => {
    return `${listener}://${hostAndPort(host, port)}`;
  });
  if (parsed.output === 'json') printJson(io, { id, directoryId, endpoints, dryRun });
  else {
    const verb = dryRun ? 'DRY RUN of adding' : 'Added';
    io.stdout.write(`${verb} controller ${id} with directory id ${directoryId} and endpoints: ${texts.join(', ')}\n`);
  }
}

async function removeController(admin: KafkaClient, parsed: ParsedArguments, io: CommandContext): Promise<void> {
  const id = parsed.numberOf('controller-id') ?? 0;
  if (id < 0) throw terseError(`Invalid negative --controller-id: ${id}`);
  let directoryId: string;
  try {
    directoryId = uuidFromJavaText(parsed.valueOf('controller-directory-id') ?? '');
  } catch (error) {
    throw terseError(`Failed to parse --controller-directory-id: ${javaMessageOf(error)}`);
  }
  const dryRun = parsed.has('dry-run');
  if (!dryRun) {
    await withExecutionException(removeRaftVoter(admin, id, directoryId));
    if (parsed.has('unregister')) await withExecutionException(unregisterController(admin, id));
  }
  if (parsed.output === 'json') printJson(io, { id, directoryId, dryRun });
  else {
    const verb = dryRun ? 'DRY RUN of removing ' : 'Removed ';
    io.stdout.write(`${verb} KRaft controller ${id} with directory id ${directoryId}\n`.replace('  ', ' '));
  }
}

export const tool = argparseTool(SPEC, async (parsed, io) => {
  const commandConfig = parsed.valueOf('command-config');
  if (commandConfig !== undefined && !existsSync(resolve(io.cwd, commandConfig))) {
    throw terseError(`Properties file ${commandConfig} does not exists!`);
  }
  await withAdmin(io, addressOf(parsed), async (admin) => {
    if (parsed.subcommand === 'add-controller') await addController(admin, parsed, io);
    else if (parsed.subcommand === 'remove-controller') await removeController(admin, parsed, io);
    else await describe(admin, parsed, io);
  });
});
