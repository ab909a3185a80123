/** The application of the scenarios for kafkajs. ../applications.ts describes its arguments and its output. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type EachMessagePayload, Kafka, logLevel } from 'kafkajs';

const settings = new Map(process.argv.slice(2).map((argument) => argument.split('=') as [string, string]));
const topic = settings.get('topic') ?? '';
const clientId = settings.get('client.id');
const commitEvery = Number(settings.get('commitEvery') ?? 0);

const consumer = new Kafka({
  brokers: settings.get('bootstrap.servers')?.split(',') ?? [],
  logLevel: logLevel.NOTHING,
  ...(clientId === undefined ? {} : { clientId }),
}).consumer({
  groupId: settings.get('group.id') ?? '',
  sessionTimeout: Number(settings.get('session.timeout.ms') ?? 30_000),
});

async function close(): Promise<void> {
  await consumer.disconnect();
  process.exit(0);
}

async function meetPoison({ partition, message: { offset }, pause }: EachMessagePayload): Promise<void> {
  console.log('poison');
  const reaction = settings.get('onPoison');
  if (reaction === 'hang') await new Promise(() => {});
  if (reaction === 'kill') process.kill(process.pid, 'SIGKILL');
  if (reaction === 'close') void close();
  if (reaction === 'throw' || reaction === 'close') throw new Error('the record is no order');
  if (reaction === 'pause') pause();
  else await sleep(500);
  consumer.seek({ topic, partition, offset });
}

async function eachMessage(payload: EachMessagePayload): Promise<void> {
  if (payload.message.value?.toString() === 'poison' && settings.has('onPoison')) return meetPoison(payload);
  await sleep(Number(settings.get('workMs') ?? 0));
  console.log(`handled ${payload.partition} ${payload.message.offset}`);
}

process.stdin.on('end', close).resume();
await consumer.connect();
await consumer.subscribe({ topic, fromBeginning: settings.get('auto.offset.reset') === 'earliest' });
console.log('started');
await consumer.run({ eachMessage, autoCommitThreshold: commitEvery > 0 ? commitEvery : null });
