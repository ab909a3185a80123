// Starts the image with the Kafka module of Testcontainers for Node. Below the tag 8.0.0, the module starts a ZooKeeper.
import { execFileSync } from 'node:child_process';
import { KafkaContainer } from '@testcontainers/kafka';

for (const image of ['ottla:8.4.0', 'ottla:7.9.0']) {
  const container = await new KafkaContainer(image).start();
  execFileSync('../round-trip', [`${container.getHost()}:${container.getMappedPort(9093)}`], { stdio: 'inherit' });
  await container.stop();
}
