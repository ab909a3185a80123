import { logLine } from '../../java/log-line.ts';
import { bootstrapAddressProblem } from '../admin/bootstrap-address.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { REPLICA_VERIFICATION_OPTIONS } from './options.ts';

/** The class whose logger Kafka's tool uses. */
export const LOGGER = 'org.apache.kafka.tools.ReplicaVerificationTool';

const SPEC: CommandLineSpec<typeof REPLICA_VERIFICATION_OPTIONS> = {
  name: 'kafka-replica-verification',
  summary: 'Compare the replicas of topics',
  options: REPLICA_VERIFICATION_OPTIONS,
  helpMessage: 'Validate that all replicas for a set of topics have the same data.',
  parserErrors: 'message and trace',
  connects: { address: 'broker-list' },
  beforeChecks: (_, io) =>
    logLine(io, 'WARN', 'This tool is deprecated and may be removed in a future major release.', LOGGER),
  mapError: errorWithStackTrace,
  examples: {
    '--broker-list localhost:9092 --time -2 --report-interval-ms 1000':
      'Compare the replicas of all topics from their start on; Ctrl-C ends it',
    '--broker-list localhost:9092 --topics-include orders': 'Compare new records of one topic',
  },
};

export const tool = joptTool(SPEC, async (line, io) => {
  line.require('broker-list');
  const problem = bootstrapAddressProblem(line.valueOf('broker-list') ?? '');
  if (problem !== undefined) line.reject(problem);
  const { verifyReplicas } = await import('./verification.ts');
  return await verifyReplicas(line, io);
});
