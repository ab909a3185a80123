/** The successes and failures of every command of 0.5.0. record.ts writes their results to outputs.txt. */
import { Kafka, logLevel } from 'kafkajs';
import { ShareConsumer } from '../../../../src/client/consumer/share/share-consumer.ts';
import { freePort } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import type { Recorder, Scenario } from '../outputs/recorder.ts';

export const scenarios: readonly Scenario[] = [
  ...Object.entries({ topicsAndGroups, testCalls, instancesAndProfiles, cluster, compose }).flatMap(([name, play]) =>
    (['text', 'json'] as const).map((format) => ({ name, play, format })),
  ),
  { name: 'records', play: records, format: 'text' },
  { name: 'commandsWithoutJson', play: commandsWithoutJson, format: 'text' },
];

const timestamp = 1_700_000_000_000;
const SEED = {
  topics: [
    {
      name: 'orders',
      partitions: 2,
      configs: { 'retention.ms': -1 },
      records: [
        { partition: 0, timestamp, key: 'anna', value: 'tea', headers: { via: 'web' } },
        { partition: 0, timestamp, key: 'ben', value: '{"n":2}' },
        { partition: 0, timestamp, value: 'crème' },
        { partition: 0, timestamp, key: 'anna', value: null },
      ],
    },
  ],
  groups: [{ id: 'billing', offsets: { orders: 'earliest' } }],
};
const SMALL_INTERNAL_TOPICS = ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic']
  .map((prefix) => `--override ${prefix}.num.partitions=1`)
  .join(' ');

/** Starts the seeded broker `shop` as the target of all commands, and adds the read-only profile `guarded` for it. */
async function startShop({ machine }: Recorder): Promise<void> {
  machine.write('seed.json', JSON.stringify(SEED));
  await machine.serve(`--name shop --seed seed.json --allow-control ${SMALL_INTERNAL_TOPICS}`);
  await machine.run('ottla profile add guarded -b $BROKER --read-only');
  machine.env['OTTLA_PROFILE'] = 'shop';
}

async function topicsAndGroups(recorder: Recorder): Promise<void> {
  await startShop(recorder);
  await recorder.run(`
    prose  topics create spare -p 2 -r 1 -c retention.ms=1d
    fails  topics create spare other
    prose  topics create spare --if-not-exists
    fails  topics create bad -c cleanup.policy=never
    fails  topics create wide -r 3
    fails  topics create new --profile guarded
    fails  topics create
    prose  topics alter spare -p 3 -c retention.bytes=1MB
    fails  topics alter spare -p 1
    prose  topics add-partitions spare --num 1
    fails  topics add-partitions missing --num 1
    table  groups reset billing -t orders:0 --to 1 --yes
    table  topics
    fails  topics -b $UNREACHABLE
    table  topics list 'ord*'
    fails  topics list --no-such-option
    table  topics describe orders
    fails  topics describe missing
    table  groups
    fails  groups -b $UNREACHABLE
    table  groups list --exact
    fails  groups list --profile missing
    table  groups describe billing
    fails  groups describe missing
    table  groups reset billing --to end --dry-run
    fails  groups reset billing --to end
    fails  groups reset missing --to end --yes
    fails  groups delete billing --profile guarded
    prose  groups delete billing
    fails  groups delete missing
    prose  topics delete spare
    fails  topics delete other missing
    prose  topics empty other
    fails  topics empty missing
    setup  topics alter orders -c cleanup.policy=compact
    fails  topics empty orders
  `);
}

async function records(recorder: Recorder): Promise<void> {
  await startShop(recorder);
  const { machine } = recorder;
  machine.write('lines.txt', 'a:1\nb:\n');
  machine.write('records.jsonl', `{"key":"c","value":"3","headers":{"h":"x"}}\n`);
  machine.write('item.avsc', '{"type":"record","name":"Item","fields":[{"name":"n","type":"int"}]}');
  machine.write('item.json', '{"n":7}');
  await recorder.run(String.raw`
    data   consume orders --exit
    data   consume orders --exit --output json
    data   consume orders -p 0 -o 0 -n 2 -f '%t %p:%o %T %k %K %s %S %h\n'
    data   consume orders --tail 2 --exit --raw
    data   consume orders --where 'value.n == 2' --exit
    data   consume orders -g billing -n 1
    data   consume orders -g billing --exit
    data   topic consume orders --key anna --exit --profile guarded
    fails  consume missing --exit
    fails  consume missing --exit --output json
    fails  consume orders --exit -p 9
    fails  consume orders --exit -g billing --profile guarded
    fails  consume orders --exit -b $UNREACHABLE
    fails  consume orders --exit -b $UNREACHABLE --output json
    data   produce copy --create -K : --tombstone -H via=pipe < lines.txt
    data   topic produce copy --input json < records.jsonl
    data   produce copy --file lines.txt
    fails  produce copy --input json < lines.txt
    fails  produce copy --file missing.txt
    fails  produce copy --profile guarded < lines.txt
    fails  produce copy -b $UNREACHABLE < lines.txt
    fails  produce < lines.txt
    data   consume copy --exit -f '%o %k %S %s %h\n'
    data   produce items --create --schema-file item.avsc < item.json
    fails  produce items --schema-file item.avsc < lines.txt
    data   consume items --exit --schema-file item.avsc
  `);
}

async function commandsWithoutJson(recorder: Recorder): Promise<void> {
  await startShop(recorder);
  recorder.machine.values['NODE'] = process.execPath;
  await recorder.run(`
    prose  ready --wait 1m --topic orders
    fails  ready --topic missing
    fails  ready -b $UNREACHABLE
    prose  ui --port 0 &
    fails  ui --port many
    data   exec -- $NODE -p 6*7
    fails  exec -- $NODE -e process.exit(7)
    fails  exec -- ./missing
    fails  exec
    prose  completion bash
    fails  completion no-such-shell
    prose  help topics
    fails  help no-such-command
    prose  --help
    data   version
    data   --version
    fails  no-such-command
  `);
}

async function testCalls(recorder: Recorder): Promise<void> {
  await startShop(recorder);
  const { machine } = recorder;
  const prices = ['1', '2'].map((value) => ({ key: 'tea', value }));
  const topics = [
    { name: 'prices', configs: { 'cleanup.policy': 'compact' }, records: prices },
    { name: 'jobs', records: ['first'] },
  ];
  machine.write('more.json', JSON.stringify({ topics }));
  await recorder.run(`
    prose  doctor
    fails  doctor -b $UNREACHABLE
    prose  seed more.json
    fails  seed missing.json
    prose  wait --topic orders --count 4 --timeout 1m
    fails  wait --topic orders --count 5 --timeout 1ms
    fails  fault
    prose  fault add --api Produce --topic jobs --error INVALID_RECORD --times 1
    fails  fault add --api NoSuchApi
  `);
  await machine.run('ottla produce jobs', { input: 'rejected', code: 1 });
  await recorder.run(`
    prose  wait --fault 1 --timeout 1m
    prose  fault list
    fails  fault list -b $UNREACHABLE
    data   requests --api Produce --topic jobs --last 1
    fails  requests --api NoSuchApi
    prose  fault remove 1
    fails  fault remove 9
    fails  force
    prose  force compact prices --after 1d
    fails  force compact orders
    prose  force move-leader orders 0 1
    fails  force move-leader orders 0 9
    prose  force move-coordinator billing 1
    fails  force move-coordinator billing 9
    setup  configs --alter --group workers --add-config share.auto.offset.reset=earliest,share.record.lock.duration.ms=60000
  `);
  await withLockedRecord(recorder, 'prose  force expire-locks workers');
  await recorder.run(`
    fails  force expire-locks missing
    prose  force retention jobs --after 2w
    fails  force retention missing
  `);
  await withMemberAndTransaction(
    recorder,
    `
    prose  wait --group live --members 1 --timeout 1m
    table  groups describe live
    fails  groups delete live
    prose  force rebalance live
    fails  force rebalance missing
    prose  force expire-member live --client-id worker
    fails  force expire-member missing
    prose  force move-transaction-coordinator pay 1
    fails  force move-transaction-coordinator pay 9
    prose  force expire-transaction pay
    fails  force expire-transaction missing
  `,
  );
  await recorder.run(`
    fails  clear --profile guarded
    prose  clear --schemas
  `);
}

/** Runs lines while a member of the share group `workers` holds the lock of a record. */
async function withLockedRecord(recorder: Recorder, lines: string): Promise<void> {
  const properties = { 'bootstrap.servers': recorder.machine.expand('$BROKER'), 'group.id': 'workers' };
  const consumer = await ShareConsumer.create(new Map(Object.entries(properties)), ['jobs']);
  try {
    let acquired = 0;
    await until('a record is acquired', () => consumer.poll(1000, () => ++acquired).then(() => acquired > 0), 60_000);
    await recorder.run(lines);
  } finally {
    await consumer.close();
  }
}

/** Runs lines while the group `live` has a member, and the transaction `pay` is open. */
async function withMemberAndTransaction(recorder: Recorder, lines: string): Promise<void> {
  const kafka = new Kafka({
    clientId: 'worker',
    brokers: [recorder.machine.expand('$BROKER')],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
    retry: { initialRetryTime: 20, retries: 12 },
  });
  const consumer = kafka.consumer({ groupId: 'live', heartbeatInterval: 200, maxWaitTimeInMs: 200 });
  const producer = kafka.producer({ transactionalId: 'pay', transactionTimeout: 600_000 });
  try {
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachMessage: async () => {} });
    await recorder.machine.http('GET /ottla/v1/groups/live?lag=0&timeoutMs=60000');
    await producer.connect();
    await (await producer.transaction()).send({ topic: 'jobs', messages: [{ value: 'open' }] });
    await recorder.run(lines);
  } finally {
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
  }
}

async function instancesAndProfiles(recorder: Recorder): Promise<void> {
  recorder.machine.values['PORT'] = await freePort();
  await recorder.run(`
    prose  ps
    prose  serve --name shop --detach --port $PORT --data-dir data --user admin:secret
    prose  serve --name shop --detach --port $PORT --topic late
    fails  serve --ephemeral --port $PORT
    fails  serve --port many
    table  ps
    fails  ps --no-such-option
    prose  logs shop -n 1
    fails  logs missing
    prose  profile
    fails  profile no-such-subcommand
    prose  profile add staging -b localhost:$PORT --command-config data/client.properties --read-only --schema-registry http://localhost:$PORT
    fails  profile add staging -b localhost:$PORT
    prose  profile use staging
    fails  profile use missing
    table  profile list
    fails  profile list --no-such-option
    fails  topics --profile staging -X sasl.username=admin -X sasl.password=wrong
    prose  profile use --none
    prose  profile remove staging
    fails  profile remove missing
    prose  stop shop
    prose  stop shop
    fails  stop missing
    table  ps
    fails  topics --profile shop
    fails  purge shop
    prose  purge shop --yes
    fails  purge missing --yes
    prose  serve --ephemeral --port $PORT &
  `);
}

async function cluster(recorder: Recorder): Promise<void> {
  recorder.machine.values['PORT'] = await freePort();
  await recorder.run(`
    fails  cluster
    fails  cluster status
    fails  cluster add-broker
    fails  cluster heal
    fails  cluster start --brokers 0 --port $PORT --detach
    prose  cluster start --brokers 1 --port $PORT --detach --override broker.session.timeout.ms=600000
    table  cluster status
    data   cluster list
    fails  cluster list --no-such-option
    prose  cluster add-broker
    prose  cluster restart 2
    fails  cluster restart 9
    prose  cluster pause 2
    prose  cluster resume 2
    fails  cluster pause 9
    fails  cluster resume 9
    prose  cluster partition 1 / 2
    prose  cluster heal
    fails  cluster partition 1 / 9
    prose  cluster remove-broker 2
    fails  cluster remove-broker 9
    log    cluster logs 1 -n 1
    fails  cluster logs 9
    prose  cluster kill 1
    fails  cluster kill 9
    prose  cluster stop
    fails  cluster stop 9
    fails  cluster purge
    prose  cluster purge --yes
  `);
}

async function compose(recorder: Recorder): Promise<void> {
  const { machine } = recorder;
  machine.values['PORT'] = await freePort();
  machine.write('compose.yaml', 'services: { kafka: { image: apache/kafka, ports: ["$PORT:9092"] } }');
  await recorder.run(`
    fails  compose
    data   compose config
    fails  compose config -f missing.yaml
    prose  compose pull
    fails  compose pull --no-such-option
    prose  compose build
    fails  compose build --no-such-option
    prose  compose create
    fails  compose create missing
    prose  compose up -d
    fails  compose up -d missing
    table  compose ps
    fails  compose ps -f missing.yaml
    table  compose ls
    fails  compose ls --no-such-option
    data   compose port kafka 9092
    fails  compose port kafka 1
    data   compose run kafka kafka-topics --bootstrap-server localhost:$PORT --create --topic orders
    fails  compose run missing
    data   compose exec kafka kafka-topics --bootstrap-server localhost:$PORT --list
    fails  compose exec missing kafka-topics --version
    log    compose logs --tail 1
    fails  compose logs missing
    prose  compose pause
    prose  compose unpause
    fails  compose pause missing
    fails  compose unpause missing
    prose  compose restart
    fails  compose restart missing
    prose  compose stop
    fails  compose stop missing
    prose  compose start
    fails  compose start missing
    prose  compose kill
    fails  compose kill missing
    prose  compose rm --force
    fails  compose rm --force missing
    setup  compose create
    prose  compose down --volumes
    fails  compose down -f missing.yaml
  `);
}
