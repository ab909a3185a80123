/**
 * Goal: a client cannot tell ottla from Apache Kafka 4.4. Both get the same valid and invalid requests over the raw
 * protocol, and the decoded responses are compared field by field. The requests are in the directory `responses`.
 * OTTLA_KAFKA=HOST:PORT uses a running Apache Kafka that has the configs of this file.
 */

import { afterAll, beforeAll, describe } from 'vitest';
import { IN_MEMORY_DESCRIPTION_PLUGIN } from '../../../../src/common/configs/group-configs.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { IS_KAFKA_LIVE, kafkaRecording } from '../../../support/kafka-recording.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
} from '../../../support/processes.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';
import { administrationAnswers } from './responses/administration.ts';
import { firstAnswers, leniencyAnswers } from './responses/leniencies.ts';
import { cutBatchAnswers } from './responses/partial-batches.ts';
import { quotaAnswers } from './responses/quotas.ts';
import { recordAnswers } from './responses/records.ts';
import { shareDeliveryAnswers } from './responses/share-delivery.ts';
import { shareGroupAnswers } from './responses/share-groups.ts';
import { streamsAnswers } from './responses/streams.ts';
import { transactionAnswers } from './responses/transactions.ts';

const CONFIG = {
  // The records have old timestamps: the first retention check, after 30 s, would delete them on a slow machine.
  'log.retention.ms': -1,
  'group.initial.rebalance.delay.ms': 0,
  'group.streams.initial.rebalance.delay.ms': 0,
  // Apache Kafka has no plugin by default, so a running one is expected to have none.
  'group.streams.topology.description.plugin.class': 'OTTLA_KAFKA' in process.env ? '' : IN_MEMORY_DESCRIPTION_PLUGIN,
  'offsets.topic.num.partitions': 3,
  'transaction.state.log.num.partitions': 3,
  'share.coordinator.state.topic.num.partitions': 3,
};

describe.skipIf(IS_KAFKA_LIVE && isMissing(apacheKafka))('responses equal those of Apache Kafka 4.4', () => {
  let ours: Broker;
  let kafka: BackgroundProcess | undefined;
  const recording = kafkaRecording(new URL('responses/kafka.json.br', import.meta.url));
  const pair = { ours: '', theirs: process.env['OTTLA_KAFKA'] ?? '', recording };
  const directory = createTempDir();

  beforeAll(async () => {
    ours = await startBroker({ likeKafka: true, config: CONFIG });
    pair.ours = ours.bootstrapServers;
    if (!IS_KAFKA_LIVE || pair.theirs !== '') return;
    const port = await freePort();
    pair.theirs = `localhost:${port}`;
    const properties = Object.entries(CONFIG).map(([name, value]) => `${name}=${value}`);
    kafka = new BackgroundProcess(apacheKafka, ['broker', directory, String(port), ...properties]);
    await sendUntilSuccess(pair.theirs, [60, 0, {}]);
  }, 300_000);

  afterAll(async () => {
    await ours?.close();
    await kafka?.stop('SIGKILL');
    removeTempDir(directory);
  }, 60_000);

  // These cases need brokers that nobody has used.
  if (pair.theirs === '') describe('first requests', () => firstAnswers(pair));
  describe('leniencies', () => leniencyAnswers(pair));
  describe('cut batches', () => cutBatchAnswers(pair));
  describe('administration', () => administrationAnswers(pair));
  describe('records and topics', () => recordAnswers(pair));
  describe('delivery to share groups', () => shareDeliveryAnswers(pair));
  describe('streams groups', () => streamsAnswers(pair));
  describe('share groups', () => shareGroupAnswers(pair));
  describe('transactions', () => transactionAnswers(pair));
  describe('quotas', () => quotaAnswers(pair));
});
