/** The successes and failures of the command lines that 0.8.0 added. record.ts writes their results to outputs.txt. */
import { freePort } from '../../../support/processes.ts';
import type { Recorder, Scenario } from '../outputs/recorder.ts';

export const scenarios: readonly Scenario[] = Object.entries({ tail, createAndUnset, startNodes }).flatMap(
  ([name, play]) => (['text', 'json'] as const).map((format) => ({ name, play, format })),
);

async function tail(recorder: Recorder): Promise<void> {
  const { machine } = recorder;
  const records = Array.from({ length: 12 }, (_, n) => ({ key: `k${n % 3}`, value: `v${n}`, timestamp: 1000 + n }));
  machine.write(
    'seed.json',
    JSON.stringify({ topics: [{ name: 'orders', configs: { 'retention.ms': -1 }, records }] }),
  );
  await machine.serve('--name shop --seed seed.json');
  machine.env['OTTLA_PROFILE'] = 'shop';
  await recorder.run(`
    data   tail orders
    data   tail orders -n 2
    data   tail orders -1
    data   tail orders -n all -k k1
    fails  tail missing
    fails  tail orders -n +5
    fails  tail orders -g billing
  `);
}

async function createAndUnset(recorder: Recorder): Promise<void> {
  const { machine } = recorder;
  machine.values['PORT'] = await freePort();
  Object.assign(machine.env, { KAFKA_NUM_PARTITIONS: '5', KAFKA_MESSAGE_MAX_BYTES: '54321' });
  await recorder.run(`
    fails  start shop --port $PORT
    prose  start shop --create --port $PORT
    prose  start shop --create
  `);
  Object.assign(machine.env, { KAFKA_NUM_PARTITIONS: undefined, KAFKA_MESSAGE_MAX_BYTES: undefined });
  await recorder.run(`
    fails  restart shop --unset num.partitions
    prose  restart shop --unset KAFKA_NUM_PARTITIONS
    table  configs num.partitions message.max.bytes --broker 1 --profile shop
    setup  stop shop
    prose  start shop --unset KAFKA_MESSAGE_MAX_BYTES
    table  configs num.partitions message.max.bytes --broker 1 --profile shop
  `);
}

/** The option of `rpk container start`. */
async function startNodes(recorder: Recorder): Promise<void> {
  recorder.machine.values['PORT'] = await freePort();
  await recorder.run(`
    fails  start --nodes 0
    prose  start -n 1 --port $PORT
  `);
}
