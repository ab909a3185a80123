/** The successes and failures of the commands that 0.6.0 added or gave JSON. record.ts writes their results to outputs.txt. */
import { freePort } from '../../../support/processes.ts';
import type { Recorder, Scenario } from '../outputs/recorder.ts';

export const scenarios: readonly Scenario[] = [
  ...Object.entries({ aclsAndUsers, schemas, configsAndBrokers, lifecycle }).flatMap(([name, play]) =>
    (['text', 'json'] as const).map((format) => ({ name, play, format })),
  ),
  { name: 'newJson', play: newJson, format: 'json' },
];

/** Starts the broker `shop` as the target of all commands. */
async function startShop({ machine }: Recorder, options = ''): Promise<void> {
  await machine.serve(`--name shop --topic orders:2 ${options}`);
  machine.env['OTTLA_PROFILE'] = 'shop';
}

async function aclsAndUsers(recorder: Recorder): Promise<void> {
  await startShop(recorder, '--user admin:secret --acls');
  recorder.machine.write('password.txt', 'secret\n');
  await recorder.run(`
    prose  users create bob --password-stdin < password.txt
    fails  users create bob --password-stdin < password.txt
    prose  users create bob --if-not-exists --password-stdin < password.txt
    prose  users update bob --mechanism SCRAM-SHA-512 --password-stdin < password.txt
    fails  users update missing --password-stdin < password.txt
    table  users
    fails  users -X sasl.username=bob -X sasl.password=secret -X sasl.mechanism=SCRAM-SHA-512
    table  users list bob
    fails  users list missing
    prose  users delete bob
    fails  users delete bob
    prose  acls create --allow-principal bob --consumer -t orders -g 'shop.*'
    prose  acls create --deny-principal eve --deny-host 192.0.2.1 --operation all --cluster
    fails  acls create --allow-principal bob
    table  acls
    fails  acls -b $UNREACHABLE
    table  acls list -g shop.billing --resource-pattern-type match
    fails  acls list --operation none
    table  acls delete --principal bob --dry-run
    fails  acls delete --principal bob
    prose  acls delete --principal bob --yes
    fails  acls delete --principal bob --yes
    prose  acls delete --principal bob --yes --if-exists
  `);
}

async function schemas(recorder: Recorder): Promise<void> {
  await startShop(recorder);
  for (const type of ['int', 'long', 'string'])
    recorder.machine.write(`${type}.avsc`, `{"type":"record","name":"Item","fields":[{"name":"n","type":"${type}"}]}`);
  await recorder.run(`
    prose  schemas create items-value int.avsc
    prose  schemas create items-value int.avsc
    prose  schemas check items-value long.avsc
    fails  schemas check items-value string.avsc
    fails  schemas check items-value missing.avsc
    prose  schemas create items-value - < long.avsc
    fails  schemas create items-value string.avsc
    table  schemas
    fails  schemas --schema-registry http://$UNREACHABLE
    table  schemas list 'items-*'
    fails  schemas list missing
    data   schemas get items-value --version 1
    fails  schemas get missing
    prose  schemas delete items-value --version 2
    prose  schemas delete items-value --permanent
    fails  schemas delete items-value
  `);
}

async function configsAndBrokers(recorder: Recorder): Promise<void> {
  await startShop(recorder, '--override broker.rack=east');
  await recorder.run(`
    prose  configs set retention.ms=1d -t orders
    prose  configs set log.retention.bytes=1GB --broker default
    prose  configs set share.auto.offset.reset=earliest -g workers
    fails  configs set cleanup.policy=never -t orders
    table  configs retention.ms retention.bytes cleanup.policy -t orders
    fails  configs -t missing
    table  configs get broker.rack --broker 1
    table  configs get --overrides -g workers
    fails  configs get --broker 9
    prose  configs unset retention.ms -t orders
    fails  configs unset retention.ms -t missing
    table  brokers
    fails  brokers -b $UNREACHABLE
    table  brokers list
    fails  brokers list --profile missing
    prose  topics elect-leaders orders
    fails  topics elect-leaders missing
  `);
}

async function lifecycle(recorder: Recorder): Promise<void> {
  const port = await freePort();
  Object.assign(recorder.machine.values, { PORT: port, CLUSTER_PORT: port + 1 });
  await recorder.run(`
    prose  start --port $PORT
    prose  start default
    fails  start missing
    prose  restart
    fails  restart missing
    table  status
    fails  status missing
    prose  logs --tail 1
    prose  cluster up -d --name lab --brokers 1 --port $CLUSTER_PORT
    fails  cluster up -d --name none --brokers 0
    prose  cluster down --name lab
    fails  cluster down --name default
    fails  status lab
    prose  start lab
    table  ps
    prose  stop --all
    prose  cluster down -v --name lab
    prose  purge default --yes
  `);
}

/** The commands that had no JSON in 0.5.0, and errors that now have a `code`. */
async function newJson(recorder: Recorder): Promise<void> {
  await startShop(recorder);
  recorder.machine.write('lines.txt', 'tea\n');
  await recorder.run(`
    prose  ready --topic orders
    fails  ready --topic missing
    prose  ui --port 0 &
    fails  ui --port many
    prose  produce orders -p 0 < lines.txt
    fails  produce orders --file missing.txt
    fails  topics create orders
    fails  topics describe missing
    fails  topics -b $UNREACHABLE
    fails  groups describe missing
    fails  wait --topic orders --count 5 --timeout 1ms
    setup  profile add guarded -b $BROKER --read-only
    fails  topics delete orders --profile guarded
    fails  serve --port many
    fails  cluster status
    fails  compose config -f missing.yaml
    fails  doctor --profile missing
  `);
}
