/**
 * `npm run bench` measures ottla. If Java and the released jars are installed, it measures Apache Kafka 4.4 in the same
 * run, and with Go also franz-go's kfake.
 *
 *     npm run bench                        everything, three runs each
 *     npm run bench -- --only start,tools  some groups (an unknown name prints the list)
 *     npm run bench -- --runs 5
 *     npm run bench -- --no-java           without Apache Kafka
 */

import { cpus } from 'node:os';
import { parseArgs } from 'node:util';
import { repository } from '../test/support/processes.ts';
import { clientThroughput, cpuPerGigabyte } from './broker-load.ts';
import { clusterOfThree } from './cluster.ts';
import { warmCodeCache } from './code-cache.ts';
import { composeUp } from './compose.ts';
import { readingMemory, readingTimes, sendingMemory, sendingTimes } from './console-tools.ts';
import { largeRebalances, rebalances } from './coordinators/rebalances.ts';
import { shareGroup } from './coordinators/share-group.ts';
import { coordinatorFailover, transactions } from './coordinators/transactions.ts';
import { distantCluster } from './distant.ts';
import { isolateEnvironment } from './environment.ts';
import { failoverTimes } from './failover.ts';
import { costOfFaults } from './faults.ts';
import { idleCluster } from './idle/cluster.ts';
import { hugeBroker } from './idle/huge.ts';
import { idleMembers } from './idle/members.ts';
import { idleBroker } from './idle/one-broker.ts';
import { imageFigures } from './image.ts';
import { junitTimes } from './junit/measure.ts';
import { endToEndLatency } from './latency.ts';
import { leftoverGroups } from './leftover-groups.ts';
import { mainUses } from './main-uses.ts';
import { oldInstances } from './old-instances.ts';
import { OTHER_CLONE } from './other-clone.ts';
import { pytestTimes } from './pytest.ts';
import { costOfConversion } from './requests/conversion.ts';
import { costOfRequests } from './requests/cost.ts';
import { restartTimes } from './restart.ts';
import { manyConnections, manyPartitions } from './scale.ts';
import { costOfAcls } from './security/acls.ts';
import { scramLogins } from './security/sasl.ts';
import { comparisonOfSecrets } from './security/secrets.ts';
import { cpuPerGigabyteOverTls } from './security/tls.ts';
import { execTime, libraryTime, memory, startTime, toolTime } from './start.ts';
import { hasApacheKafka, type Row, table } from './support.ts';
import { largeReads } from './test-api/reads.ts';
import { costOfSeeds } from './test-api/seeds.ts';
import { testCalls } from './test-calls.ts';
import { clusterWaits } from './waits/cluster.ts';
import { groupWaits } from './waits/groups.ts';
import { firstScreenAlone, flow, pageAndFriends } from './web-ui.ts';

const groups: Record<string, (runs: number) => Promise<Row[]>> = {
  start: startTime,
  'main-uses': mainUses,
  exec: execTime,
  compose: composeUp,
  library: libraryTime,
  memory,
  tools: toolTime,
  'old-instances': oldInstances,
  cpu: cpuPerGigabyte,
  tls: cpuPerGigabyteOverTls,
  acls: costOfAcls,
  faults: costOfFaults,
  requests: costOfRequests,
  conversion: costOfConversion,
  throughput: clientThroughput,
  produce: sendingTimes,
  'produce-memory': sendingMemory,
  consume: readingTimes,
  'consume-memory': readingMemory,
  distant: distantCluster,
  latency: endToEndLatency,
  partitions: manyPartitions,
  idle: idleBroker,
  'idle-members': idleMembers,
  huge: hugeBroker,
  restart: restartTimes,
  connections: manyConnections,
  logins: scramLogins,
  secrets: comparisonOfSecrets,
  cluster: clusterOfThree,
  'idle-cluster': idleCluster,
  failover: failoverTimes,
  waits: async (runs) => [...(await groupWaits(runs)), ...(await clusterWaits(runs))],
  transactions,
  share: shareGroup,
  rebalance: rebalances,
  members: largeRebalances,
  coordinator: coordinatorFailover,
  'first-screen': firstScreenAlone,
  page: pageAndFriends,
  flow,
  'leftover-groups': leftoverGroups,
  image: imageFigures,
  junit: junitTimes,
  pytest: pytestTimes,
  calls: testCalls,
  seeds: costOfSeeds,
  reads: largeReads,
  // These measure parts of ottla alone, and print their own results.
  codec: () => import('./protocol.ts').then(() => []),
  log: () => import('./log.ts').then(() => []),
};

const usage = `usage: npm run bench -- [--runs N] [--no-java] [--only ${Object.keys(groups).join(',')}]

  npm run bench                                everything; takes hours if Java is installed
  npm run bench -- --only start,tools --runs 5 some groups, medians of five runs (default 3)
  npm run bench -- --only produce --no-java    without Apache Kafka

If Go is installed, the groups start, memory and cpu also measure franz-go's kfake.
With BENCH_AGAINST=DIR, these groups compare with another built clone of ottla:
main-uses, compose, tools, cpu, requests, produce, consume, distant, idle-members, restart, first-screen, flow and leftover-groups.
`;

/** Parses the arguments. Throws an Error that names the invalid one. */
function parseChoice(args: string[]): { only: string[]; runs: number; help: boolean } {
  const { values } = parseArgs({
    args,
    options: {
      only: { type: 'string' },
      runs: { type: 'string' },
      'no-java': { type: 'boolean' },
      help: { type: 'boolean', short: 'h' },
    },
  });
  const only = values.only?.split(',') ?? Object.keys(groups);
  const unknown = only.find((name) => !(name in groups));
  if (unknown !== undefined) throw new Error(`--only must have names of groups, received "${unknown}"`);
  const runs = Number(values.runs ?? 3);
  if (!Number.isInteger(runs) || runs < 1)
    throw new Error(`--runs must be a positive whole number, not "${values.runs}"`);
  return { only, runs, help: values.help === true };
}

async function measureAll(only: readonly string[], runs: number): Promise<void> {
  isolateEnvironment();
  await warmCodeCache(repository);
  if (OTHER_CLONE !== undefined) await warmCodeCache(OTHER_CLONE);
  const rows: Row[] = [];
  for (const name of only) {
    process.stderr.write(`measuring ${name} ...\n`);
    try {
      const measured = (await groups[name]?.(runs)) ?? [];
      rows.push(...measured);
      // The whole run takes hours. These results are printed at once, so that they are not lost if it is stopped.
      if (measured.length > 0) process.stderr.write(`${table(measured)}\n`);
    } catch (error) {
      process.stderr.write(`${name} failed: ${error instanceof Error ? error.stack : error}\n`);
      process.exitCode = 1;
    }
  }
  const machine = `${cpus().length} cores ${cpus()[0]?.model.trim()}, Node ${process.version}`;
  process.stdout.write(`${new Date().toISOString().slice(0, 10)}, ${machine}, medians of ${runs} runs`);
  process.stdout.write(`${hasApacheKafka ? '' : ', without Apache Kafka'}\n\n${table(rows)}\n`);
}

// When this process exits, it also ends the brokers.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1));
try {
  const { only, runs, help } = parseChoice(process.argv.slice(2));
  if (help) process.stdout.write(usage);
  else await measureAll(only, runs);
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : error}\n${usage}`);
  process.exitCode = 2;
}
