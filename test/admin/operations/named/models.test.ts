/**
 * Goal: the commands for ACLs, users, configs and subjects change exactly what a model predicts, and no neighbour of it.
 * interop/kafka/shared-cluster.test.ts runs the same models on Apache Kafka. OTTLA_OPERATIONS_SEED chooses other cases.
 */
import { afterAll, beforeAll } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { SecuredBroker } from '../../../support/secured-broker.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { testModels } from './models.ts';

let broker: SecuredBroker;
beforeAll(async () => {
  broker = await SecuredBroker.start({
    'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
    'listener.name.login.scram-sha-512.sasl.jaas.config':
      'org.apache.kafka.common.security.scram.ScramLoginModule required;',
  });
});
afterAll(() => broker.close());

testModels(
  () => ({ address: broker.address('PLAINTEXT'), scram: { address: broker.address() } }),
  seedsOf(1, IS_FULL_RUN ? 20 : 1, 'OTTLA_OPERATIONS_SEED'),
);
