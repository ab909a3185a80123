import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { SecuredBroker } from '../../../support/secured-broker.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { testModels } from './models.ts';

let broker: SecuredBroker;
sharedSetup(async () => {
  broker = await SecuredBroker.start({
    'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
    'listener.name.login.scram-sha-512.sasl.jaas.config':
      'org.apache.kafka.common.security.scram.ScramLoginModule required;',
  });
  return () => broker.close();
});

testModels(
  () => ({ address: broker.address('PLAINTEXT'), scram: { address: broker.address() } }),
  seedsOf(1, IS_FULL_RUN ? 20 : 1, 'OTTLA_OPERATIONS_SEED'),
);
