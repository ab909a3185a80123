/**
 * Starts the broker that gets the generated requests. It is its own controller. It has a topic for the bystander, and
 * others for the generated requests.
 */
import { freePort, type RunOptions, type ServedBroker, serve } from '../../support/processes.ts';
import { BYSTANDER_TOPIC, INSIDER_TOPIC, TOPICS } from './known-values.ts';

export interface Target {
  readonly broker: ServedBroker;
  /** HOST:PORT of the controller's listener. */
  readonly controller: string;
}

export async function startTarget(options: RunOptions = {}): Promise<Target> {
  const controller = `127.0.0.1:${await freePort()}`;
  const topics = [`${BYSTANDER_TOPIC}:1`, ...[INSIDER_TOPIC, ...TOPICS].map((name) => `${name}:2`)];
  const properties = {
    'controller.listener.names': 'CONTROLLER',
    listeners: `CONTROLLER://${controller}`,
    'group.initial.rebalance.delay.ms': '0',
    // All groups are in one partition, so that costs that grow with their number become visible.
    'offsets.topic.num.partitions': '1',
    'transaction.state.log.num.partitions': '1',
    'share.coordinator.state.topic.num.partitions': '1',
    // The insider leaves a session behind for each request.
    'group.share.max.share.sessions': '1000000',
  };
  const args = [
    ...topics.flatMap((topic) => ['--topic', topic]),
    ...Object.entries(properties).flatMap(([name, value]) => ['--override', `${name}=${value}`]),
  ];
  const broker = await serve(args, options);
  return { broker, controller };
}
