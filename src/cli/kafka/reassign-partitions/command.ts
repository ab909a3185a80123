import type { CommandError } from '../../framework/error.ts';
import { javaMessageOf, javaTrace } from '../../java/errors.ts';
import { addressOf, withAdmin } from '../admin/admin-session.ts';
import { javaFailure } from '../output/failures.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { REASSIGN_PARTITIONS_OPTIONS, type ReassignCommandLine } from './options.ts';

type Name = keyof typeof REASSIGN_PARTITIONS_OPTIONS & string;

const SPEC: CommandLineSpec<typeof REASSIGN_PARTITIONS_OPTIONS> = {
  name: 'kafka-reassign-partitions',
  summary: 'Move partitions between brokers',
  supportsJsonOutput: true,
  options: REASSIGN_PARTITIONS_OPTIONS,
  helpMessage: 'This tool helps to move topic partitions between replicas.',
  parserErrors: 'uncaught',
  connects: { writes: ['execute', 'cancel', 'verify'], requiredApi: 'ListPartitionReassignments' },
  mapError,
  examples: {
    '--bootstrap-server localhost:9092 --generate --topics-to-move-json-file topics.json --broker-list 1,2,3':
      'Generate a reassignment plan',
    '--bootstrap-server localhost:9092 --execute --reassignment-json-file plan.json': 'Execute the plan',
    '--bootstrap-server localhost:9092 --verify --reassignment-json-file plan.json': 'Check its progress',
  },
};

const ACTIONS = ['generate', 'execute', 'verify', 'cancel', 'list'] as const;
type Action = (typeof ACTIONS)[number];

const REQUIRED: Readonly<Record<Action, readonly Name[]>> = {
  generate: ['topics-to-move-json-file', 'broker-list'],
  execute: ['reassignment-json-file'],
  verify: ['reassignment-json-file'],
  cancel: ['reassignment-json-file'],
  list: [],
};

const PERMITTED: Readonly<Record<Action, readonly Name[]>> = {
  generate: ['bootstrap-server', 'broker-list', 'command-config', 'disable-rack-aware'],
  execute: [
    'additional',
    'bootstrap-server',
    'command-config',
    'throttle',
    'replica-alter-log-dirs-throttle',
    'timeout',
    'disallow-replication-factor-change',
  ],
  verify: ['bootstrap-server', 'command-config', 'preserve-throttles'],
  cancel: ['bootstrap-server', 'bootstrap-controller', 'command-config', 'preserve-throttles', 'timeout'],
  list: ['bootstrap-server', 'bootstrap-controller', 'command-config'],
};

function check(line: ReassignCommandLine): Action {
  const action = line.requireOneAction(ACTIONS, '--generate, --execute, --verify, --cancel, --list');
  if (line.count('bootstrap-server', 'bootstrap-controller') > 1) {
    line.reject("Please don't specify both --bootstrap-server and --bootstrap-controller");
  }
  if (line.count('bootstrap-server', 'bootstrap-controller') === 0) {
    line.rejectOrPrompt('Please specify either --bootstrap-server or --bootstrap-controller', ['bootstrap-server']);
  }
  line.require(...REQUIRED[action]);
  const allowed: readonly string[] = [action, ...REQUIRED[action], ...PERMITTED[action]];
  for (const option of line.occurrences) {
    if (option === 'output' || allowed.includes(option)) continue;
    line.reject(`Option "[${option}]" can't be used with action "[${action}]"`);
  }
  return action;
}

function mapError(error: unknown): CommandError {
  const reason = javaMessageOf(error);
  return javaFailure(error, { stdout: `Error: ${reason}\n${javaTrace(error)}\n\n`, reason });
}

export const tool = joptTool(SPEC, async (line, io) => {
  const action = check(line);
  await withAdmin(io, addressOf(line), async (admin) => {
    const { ACTION_HANDLERS } = await import('./actions.ts');
    await ACTION_HANDLERS[action]({ admin, line, io });
  });
});
