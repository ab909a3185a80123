import {
  AlterConfigOpType,
  ConfigResourceType,
  describeConfigs,
  incrementalAlterConfigs,
  listConfigResources,
} from '../../../client/admin/configs.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { randomUuid } from '../../../common/base/random.ts';
import { printDataLine, printLine } from '../../framework/render.ts';
import { illegalArgument } from '../../java/errors.ts';
import { writeTable } from '../../terminal/terminal.ts';
import { type AdminActionContext, addressOf, runAdminCommand } from '../admin/admin-session.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { CLIENT_METRICS_OPTIONS } from './options.ts';

type MetricsCommandLine = CommandLine<typeof CLIENT_METRICS_OPTIONS>;

const SPEC: CommandLineSpec<typeof CLIENT_METRICS_OPTIONS> = {
  name: 'kafka-client-metrics',
  summary: 'Manage client metrics subscriptions',
  supportsJsonOutput: true,
  options: CLIENT_METRICS_OPTIONS,
  helpMessage: 'This tool helps to manipulate and describe client metrics configurations.',
  parserErrors: 'message and usage',
  connects: { writes: ['alter', 'delete'], deletesData: ['delete'], requiredApi: 'ListConfigResources' },
  mapError: errorWithStackTrace,
  examples: {
    '--bootstrap-server localhost:9092 --alter --name consumers --metrics org.apache.kafka.consumer. --interval 30000':
      'Ask consumers for their metrics every 30 s',
    '--bootstrap-server localhost:9092 --describe': 'Show which metrics are requested',
  },
};

const ACTIONS = ['alter', 'delete', 'describe', 'list'] as const;
const MAX_WAIT_MS = 30_000;

type ActionContext = AdminActionContext<MetricsCommandLine>;

function check(line: MetricsCommandLine): void {
  line.requireOneAction(ACTIONS, '--alter, --delete, --describe or --list.');
  if (!line.has('bootstrap-server')) throw illegalArgument('--bootstrap-server must be specified.');
  line.forbidWith('delete', 'generate-name', 'interval', 'match', 'metrics');
  line.forbidWith('describe', 'generate-name', 'interval', 'match', 'metrics');
  line.forbidWith('list', 'name', 'generate-name', 'interval', 'match', 'metrics');
  if (line.has('alter')) {
    if (line.count('name', 'generate-name') !== 1) {
      throw illegalArgument('One of --name or --generate-name must be specified with --alter.');
    }
    const interval = line.valueOf('interval') ?? '';
    if (interval !== '' && !/^[+-]?\d+$/.test(interval)) {
      throw illegalArgument('Invalid interval value. Enter an integer, or leave empty to reset.');
    }
  }
  if (line.has('delete') && !line.has('name')) {
    throw illegalArgument('A client metrics resource name must be specified with --delete.');
  }
}

function timeoutOf(admin: KafkaClient): number {
  return Math.min(MAX_WAIT_MS, admin.config.defaultApiTimeoutMs);
}

async function listSubscriptions(admin: KafkaClient): Promise<string[]> {
  const resources = await listConfigResources(admin, [ConfigResourceType.CLIENT_METRICS], {
    timeoutMs: timeoutOf(admin),
  });
  return resources.map(({ name }) => name);
}

async function configsOf(admin: KafkaClient, name: string): Promise<{ name: string; value: string | null }[]> {
  const resource = { type: ConfigResourceType.CLIENT_METRICS, name };
  const [described] = await describeConfigs(admin, [resource], { timeoutMs: timeoutOf(admin) });
  if (described?.error !== undefined) throw described.error;
  return inHashMapOrder(described?.entries ?? [], (entry) => entry.name).map((entry) => ({
    name: entry.name,
    value: entry.value,
  }));
}

async function alterConfigs(
  { admin }: ActionContext,
  name: string,
  ops: readonly { name: string; op: number; value: string | null }[],
): Promise<void> {
  const resource = { type: ConfigResourceType.CLIENT_METRICS, name };
  const [error] = await incrementalAlterConfigs(admin, [{ resource, ops }], { timeoutMs: timeoutOf(admin) });
  if (error !== undefined) throw error;
}

async function alter(context: ActionContext): Promise<void> {
  const { line, io } = context;
  const name = line.has('generate-name') ? randomUuid(io.random) : (line.valueOf('name') ?? '');
  const ops = [
    ['interval.ms', line.has('interval') ? line.valueOf('interval') : undefined],
    ['metrics', line.has('metrics') ? line.explicitValuesOf('metrics').join(',') : undefined],
    ['match', line.has('match') ? line.explicitValuesOf('match').join(',') : undefined],
  ].flatMap(([config, value]) => {
    if (config === undefined || value === undefined) return [];
    return [{ name: config, op: value === '' ? AlterConfigOpType.DELETE : AlterConfigOpType.SET, value }];
  });
  await alterConfigs(context, name, ops);
  if (line.output === 'json')
    printJson(io, { name, changed: ops.map(({ name: config, value }) => ({ config, value })) });
  else printLine(io, `Altered client metrics config for ${name}.`);
}

async function remove(context: ActionContext): Promise<void> {
  const name = context.line.valueOf('name') ?? '';
  const configs = await configsOf(context.admin, name);
  await alterConfigs(
    context,
    name,
    configs.map((config) => ({ ...config, op: AlterConfigOpType.DELETE })),
  );
  if (context.line.output === 'json') printJson(context.io, { deleted: name });
  else printLine(context.io, `Deleted client metrics config for ${name}.`);
}

async function describe({ admin, line, io }: ActionContext): Promise<void> {
  const requestedName = line.valueOf('name');
  const all = await listSubscriptions(admin);
  if (requestedName !== undefined && !all.includes(requestedName)) {
    if (line.output === 'json') printJson(io, []);
    else printLine(io, `The client metric resource ${requestedName} doesn't exist and doesn't have dynamic config.`);
    return;
  }
  const documents: unknown[] = [];
  for (const name of requestedName === undefined ? all : [requestedName]) {
    const configs = await configsOf(admin, name);
    if (line.output === 'json') {
      documents.push({ name, configs: Object.fromEntries(configs.map((config) => [config.name, config.value])) });
      continue;
    }
    printLine(io, `Client metrics configs for ${name} are:`);
    if (io.terminal.stdout) {
      await writeTable(
        io,
        ['Config', 'Value'],
        configs.map((config) => [config.name, config.value ?? '']),
      );
    } else for (const config of configs) printDataLine(io, `  ${config.name}=${config.value}`);
  }
  if (line.output === 'json') printJson(io, documents);
}

async function list({ admin, line, io }: ActionContext): Promise<void> {
  const names = await listSubscriptions(admin);
  if (line.output === 'json') printJson(io, names);
  else if (names.length === 0 && io.terminal.stdout) io.stdout.write('No metrics are requested from clients.\n');
  else for (const name of names.length === 0 ? [''] : names) printDataLine(io, name);
}

const HANDLERS = { alter, delete: remove, describe, list };

export const tool = joptTool(SPEC, async (line, io) => {
  check(line);
  const action = HANDLERS[ACTIONS.find((name) => line.has(name)) ?? 'list'];
  const logger = 'org.apache.kafka.tools.ClientMetricsCommand';
  await runAdminCommand(io, addressOf(line), 'client metrics command', logger, (admin) => action({ admin, line, io }));
});
