import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Message } from '../../../common/base/text/hint.ts';
import type { CommandError } from '../../framework/error.ts';
import { javaMessageOf, javaTrace, rootCauseMessage } from '../../java/errors.ts';
import { addressOf, withAdmin } from '../admin/admin-session.ts';
import { javaFailure } from '../output/failures.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { ACLS_OPTIONS, type AclsCommandLine } from './options.ts';

const SPEC: CommandLineSpec<typeof ACLS_OPTIONS> = {
  name: 'kafka-acls',
  summary: 'Manage ACLs',
  supportsJsonOutput: true,
  options: ACLS_OPTIONS,
  helpMessage: 'This tool helps to manage acls on kafka.',
  parserErrors: 'message and usage',
  connects: { writes: ['add', 'remove'], deletesData: ['remove'] },
  mapError: toCommandError,
  // Many guides write `--cluster kafka-cluster`. That is the resource's only name, so it is not a stray argument.
  rewriteArgs: (line) =>
    line.options.some(({ name }) => name === 'cluster')
      ? { ...line, unconsumed: line.unconsumed.filter((arg) => arg !== 'kafka-cluster') }
      : undefined,
  examples: {
    '--bootstrap-server localhost:9092 --list': 'List all ACLs',
    '--bootstrap-server localhost:9092 --add --allow-principal User:bob --producer --topic orders':
      'Let a user write to a topic',
    '--bootstrap-server localhost:9092 --add --allow-principal User:alice --consumer --topic orders --group billing':
      'Let a user read a topic in a group',
    '--bootstrap-server localhost:9092 --remove --allow-principal User:alice --consumer --topic orders --group billing':
      'Remove these ACLs',
  },
};

function check(line: AclsCommandLine): void {
  if (line.count('bootstrap-server', 'bootstrap-controller') > 1) {
    line.reject('Only one of --bootstrap-server or --bootstrap-controller must be specified');
  }
  if (line.count('bootstrap-server', 'bootstrap-controller') === 0) {
    line.rejectOrPrompt('One of --bootstrap-server or --bootstrap-controller must be specified', ['bootstrap-server']);
  }
  line.requireOneAction(['list', 'add', 'remove'], '--list, --add, --remove. ');
  line.forbidWith('list', 'producer', 'consumer', 'allow-host', 'allow-principal', 'deny-host', 'deny-principal');
  line.forbidWith('producer', 'operation', 'deny-principal', 'deny-host');
  line.forbidWith('consumer', 'operation', 'deny-principal', 'deny-host');
  if (line.has('principal') && !line.has('list')) {
    line.reject('The --principal option is only available if --list is set');
  }
  if (line.has('producer') && !line.has('topic')) line.reject('With --producer you must specify a --topic');
  if (line.has('idempotent') && !line.has('producer')) {
    line.reject('The --idempotent option is only available if --producer is set');
  }
  const isMixed = !line.has('producer') && line.count('cluster', 'transactional-id') > 0;
  if (line.has('consumer') && (line.count('topic', 'group') < 2 || isMixed)) {
    line.reject(
      'With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should ' +
        'be specified.',
    );
  }
}

function friendlyMessage(error: unknown): Message {
  const cause = error instanceof Error ? error.cause : undefined;
  if (!(cause instanceof KafkaError) || cause.errorName !== 'SECURITY_DISABLED') return rootCauseMessage(error);
  const config = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer';
  return `this cluster does not check ACLs, so everybody may do everything. Start it with --acls, or with ${config}`;
}

function toCommandError(error: unknown): CommandError {
  const reason = javaMessageOf(error);
  const stdout = `Error while executing ACL command: ${reason}\n${javaTrace(error)}\n\n`;
  return javaFailure(error, { stdout, reason }, friendlyMessage(error));
}

export const tool = joptTool(SPEC, async (line, io) => {
  check(line);
  await withAdmin(io, addressOf(line), async (admin) => {
    const { addAcls, listAcls, removeAcls } = await import('./actions.ts');
    const context = { admin, line, io };
    if (line.has('add')) await addAcls(context);
    else if (line.has('remove')) await removeAcls(context);
    else await listAcls(context);
  });
});
