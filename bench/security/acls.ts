/** Measures what the authorizer adds to the smallest requests: one record for each Produce, and one for each Fetch. */
import { AclOperation, AclPattern, AclPermission, AclResource } from '../../src/common/protocol/acls.ts';
import { createAclsRequest, createAclsResponse } from '../../src/common/protocol/messages/30-create-acls.ts';
import { isInstalled, run } from '../../test/support/processes.ts';
import { connectTo } from '../../test/support/raw-client.ts';
import { lines, WARM_UP_ROUNDS } from '../broker-load.ts';
import { type Broker, hasApacheKafka, median, type Row, type System, startBroker, systems } from '../support.ts';

const ACL_COUNT = 1000;
const REQUESTS = 20_000;
// The client is no super user. The nodes are allowed because no ACL names the cluster.
const AUTHORIZER = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found=true',
];

async function startWithAcls(system: System): Promise<Broker> {
  const broker = await startBroker(system, { overrides: AUTHORIZER });
  const creations = Array.from({ length: ACL_COUNT }, (_, i) => ({
    resourceType: AclResource.TOPIC,
    resourceName: i % 10 === 0 ? 'small-' : `team-${i}-`,
    resourcePatternType: AclPattern.PREFIXED,
    principal: i === 0 ? 'User:ANONYMOUS' : `User:user-${i}`,
    host: '*',
    operation: AclOperation.ALL,
    permissionType: AclPermission.ALLOW,
  }));
  const connection = await connectTo(broker.bootstrap);
  const { results } = await connection.send(createAclsRequest, createAclsResponse, 3, { creations });
  connection.close();
  if (results.some(({ errorCode }) => errorCode !== 0)) throw new Error(`${system} rejects the ACLs`);
  return broker;
}

/** The broker's processor time for one request, in microseconds. */
async function timePerRequest(broker: Broker, topic: string): Promise<number> {
  const kcat = async (args: string[], input: Buffer | string = ''): Promise<void> => {
    const { code, stderr } = await run('kcat', ['-b', broker.bootstrap, '-t', topic, ...args], {
      input,
      timeoutMs: 300_000,
    });
    if (code !== 0) throw new Error(`kcat ended with ${code}: ${stderr}`);
  };
  // This creates the topic.
  await kcat(['-P'], 'first');
  const before = broker.cpuSeconds();
  await kcat(['-P', '-X', 'batch.num.messages=1', '-X', 'linger.ms=0'], lines(100, 100 * REQUESTS));
  await kcat(['-C', '-c', String(REQUESTS), '-f', '', '-X', 'fetch.message.max.bytes=200']);
  return ((broker.cpuSeconds() - before) * 1e6) / (2 * REQUESTS);
}

export async function costOfAcls(runs: number): Promise<Row[]> {
  if (!isInstalled('kcat')) throw new Error('kcat is not installed');
  const found: Record<System, { open: number; guarded: number }[]> = { ottla: [], kafka: [] };
  for (const system of systems) {
    const [open, guarded] = [await startBroker(system), await startWithAcls(system)];
    try {
      // The brokers take turns, so that other work on the machine affects both.
      for (let i = -WARM_UP_ROUNDS; i < runs; i++) {
        const topic = `small-${i + WARM_UP_ROUNDS}`;
        const times = { open: await timePerRequest(open, topic), guarded: await timePerRequest(guarded, topic) };
        if (i >= 0) found[system].push(times);
      }
    } finally {
      await Promise.all([open.stop(), guarded.stop()]);
    }
  }
  const both = (pick: (times: { open: number; guarded: number }) => number) => ({
    ottla: median(found.ottla.map(pick)),
    ...(hasApacheKafka ? { kafka: median(found.kafka.map(pick)) } : {}),
  });
  return [
    { name: 'broker CPU for a request with one record, no authorizer', unit: 'µs', ...both(({ open }) => open) },
    { name: `the same with ${ACL_COUNT} ACLs`, unit: 'µs', ...both(({ guarded }) => guarded) },
    {
      name: 'with ACLs, as a part of the time without',
      unit: '%',
      ...both(({ open, guarded }) => (100 * guarded) / open),
    },
  ];
}
