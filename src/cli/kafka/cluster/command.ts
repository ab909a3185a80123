import {
  describeApiVersions,
  describeCluster,
  unregisterBroker,
  unregisterController,
} from '../../../client/admin/cluster/cluster.ts';
import { hostAndPort } from '../../../common/base/hosts.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { printMessage } from '../../framework/render.ts';
import { illegalArgument, javaMessageOf } from '../../java/errors.ts';
import { logErrorUnlessTerminal } from '../../java/log-line.ts';
import { printDeprecation } from '../../targeting/command-config.ts';
import { nodeTable } from '../../terminal/node-table.ts';
import { printColoured } from '../../terminal/terminal.ts';
import { addressOf, type SubcommandContext, withAdmin, withExecutionException } from '../admin/admin-session.ts';
import { errorWithStackTrace, javaFailure, printFailure } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import { type ArgparseSpec, argparseTool } from '../parsers/argparse/command.ts';
import { argparseUsage } from '../parsers/argparse/help.ts';
import type { ParsedArguments } from '../parsers/argparse/parser.ts';
import { nodeVersionsJson, nodeVersionsText } from '../versions/api-versions-text.ts';
import { CLUSTER_PARSER } from './options.ts';

const SPEC: ArgparseSpec = {
  name: 'kafka-cluster',
  summary: 'Show the id and the nodes of a cluster, unregister nodes',
  supportsJsonOutput: true,
  parser: CLUSTER_PARSER,
  helpExitCode: 1,
  connects: {
    deprecatedConfigOption: 'config',
    writes: ['unregister', 'unregister-controller'],
    deletesData: ['unregister', 'unregister-controller'],
  },
  mapError: errorWithStackTrace,
  examples: {
    'cluster-id --bootstrap-server localhost:9092': 'Show the cluster ID',
    'list-endpoints --bootstrap-server localhost:9092': 'List the brokers',
  },
};

async function clusterId({ admin, parsed, io }: SubcommandContext): Promise<void> {
  const { clusterId: id } = await withExecutionException(describeCluster(admin));
  if (parsed.output === 'json') printJson(io, { clusterId: id });
  else if (id === '') printMessage(io, 'No cluster ID found. The Kafka version is probably too old.\n');
  else io.stdout.write(`Cluster ID: ${id}\n`);
}

const ADMIN_LOGGER = 'org.apache.kafka.clients.admin.KafkaAdminClient';

async function unregister({ admin, parsed, io }: SubcommandContext, kind: 'broker' | 'controller'): Promise<void> {
  const id = parsed.numberOf('id') ?? 0;
  try {
    await (kind === 'broker' ? unregisterBroker(admin, id) : unregisterController(admin, id));
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION') {
      const text = `The target cluster does not support the ${kind} unregistration API.`;
      printFailure(io, javaFailure(error, { stdout: `${text}\n` }, text));
      return;
    }
    if (error instanceof KafkaError) {
      const message = `Unregister ${kind} request for ${kind} ID ${id} failed: ${javaMessageOf(error)}`;
      logErrorUnlessTerminal(io, admin.config.logPrefix + message, ADMIN_LOGGER);
    }
    await withExecutionException(Promise.reject(error));
  }
  const name = kind === 'broker' ? 'Broker' : 'Controller';
  if (parsed.output === 'json') printJson(io, { unregistered: id });
  else io.stdout.write(`${name} ${id} is no longer registered.\n`);
}

/** The columns that are dropped in a narrow terminal. */

const WIDTH_WITHOUT_NODES = 100;
const WIDTH_WITHOUT_RACKS = 10;

async function listEndpoints({ admin, parsed, io }: SubcommandContext): Promise<void> {
  const includeFencedBrokers = parsed.has('include-fenced-brokers');
  const usesControllers = parsed.has('bootstrap-controller');
  if (includeFencedBrokers && usesControllers) {
    throw illegalArgument('The option --include-fenced-brokers is only supported with --bootstrap-server option');
  }
  const { nodes } = await withExecutionException(describeCluster(admin, { includeFencedBrokers }));
  const type = usesControllers ? 'controller' : 'broker';
  if (parsed.output === 'json') {
    printJson(
      io,
      nodes.map((node) => ({ ...node, endpointType: type })),
    );
    return;
  }
  const headers = ['ID', 'HOST', 'PORT', 'RACK', ...(usesControllers ? [] : ['STATE']), 'ENDPOINT_TYPE'];
  const rows = nodes.map(({ id, host, port, rack, isFenced }) => [
    String(id),
    host,
    String(port),
    rack ?? 'null',
    ...(usesControllers ? [] : [isFenced ? 'fenced' : 'unfenced']),
    type,
  ]);
  if (io.terminal.stdout) {
    const nodeRows = nodes.map(({ id, host, port, rack, isFenced }) => ({
      id,
      address: hostAndPort(host, port),
      rack,
      roles: [type],
      state: usesControllers ? 'registered' : isFenced ? 'fenced' : 'running',
    }));
    printColoured(io, await nodeTable(nodeRows, io.columns));
    return;
  }
  const longest = (texts: readonly string[], fallback: number) =>
    texts.length === 0 ? fallback : Math.max(...texts.map(({ length }) => length));
  const hostWidth = longest(
    nodes.map(({ host }) => host),
    WIDTH_WITHOUT_NODES,
  );
  const rackWidth = longest(
    nodes.flatMap(({ rack }) => rack ?? []),
    WIDTH_WITHOUT_RACKS,
  );
  const widths = [10, hostWidth, 10, rackWidth, ...(usesControllers ? [] : [10]), 15];
  for (const row of [headers, ...rows]) {
    io.stdout.write(`${row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join(' ')}\n`);
  }
}

async function apiVersions({ admin, parsed, io }: SubcommandContext): Promise<void> {
  const nodes = await withExecutionException(describeApiVersions(admin));
  if (parsed.output === 'json') printJson(io, nodes.map(nodeVersionsJson));
  else for (const node of nodes) io.stdout.write(nodeVersionsText(node));
}

const HANDLERS: Readonly<Record<string, (context: SubcommandContext) => Promise<void>>> = {
  'cluster-id': clusterId,
  unregister: (context) => unregister(context, 'broker'),
  'unregister-controller': (context) => unregister(context, 'controller'),
  'list-endpoints': listEndpoints,
  'api-versions': apiVersions,
};

function checkDeprecatedConfigOption(parsed: ParsedArguments, io: CommandContext): void {
  if (!parsed.has('config')) return;
  if (parsed.has('command-config')) {
    const text = '--config and --command-config cannot be specified together.';
    const stderr = `${argparseUsage(CLUSTER_PARSER)}kafka-cluster: error: ${text}\n`;
    throw new CommandError('USAGE_ERROR', text, { kafka: { stderr, reason: text } });
  }
  printDeprecation(io, 'config', 'command-config');
}

export const tool = argparseTool(SPEC, async (parsed, io) => {
  checkDeprecatedConfigOption(parsed, io);
  await withAdmin(io, addressOf(parsed), async (admin) => {
    await HANDLERS[parsed.subcommand ?? '']?.({ admin, parsed, io });
  });
});
