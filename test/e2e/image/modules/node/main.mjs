// Starts the image with the Kafka module of Testcontainers for Node. Below the tag 8.0.0, the module starts a ZooKeeper.
import { execFileSync } from 'node:child_process';
import { KafkaContainer } from '@testcontainers/kafka';

for (const image of [`ottla:${process.env.PINNED_TAG}`, 'ottla:7.9.0']) {
  const container = await new KafkaContainer(image).start();
  // Version 12 of the module does not wait for the broker of any image, and ignores withWaitStrategy.
  await container.exec(['cub', 'kafka-ready', '-b', 'localhost:9092', '1', '400']);
  execFileSync('../round-trip', [`${container.getHost()}:${container.getMappedPort(9093)}`], { stdio: 'inherit' });
  await container.stop();
}
