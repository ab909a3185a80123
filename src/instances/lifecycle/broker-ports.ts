/** Chooses the port of a named broker. */
import { MOVED_PORT } from '../../common/configs/node-configs.ts';
import { isPortFree } from '../../local/cluster/spec/ports.ts';
import type { LifecycleContext } from '../context.ts';
import { DEFAULT_BROKER } from '../instance.ts';
import { digestOf } from '../instance-records.ts';
import { portOfAddress } from '../nodes.ts';
import { DEFAULT_PORT } from '../options/broker-configs.ts';
import type { ServeOptions } from '../options/broker-options.ts';
import { portsOfOtherInstances } from '../ports.ts';
import type { BrokerPlan } from './broker-plan.ts';

/**
 * Named brokers leave 9092 to the default broker. Even with the container offset of 20000, these ports are below the
 * ephemeral range.
 */
const NAMED_PORTS = { first: 10_300, count: 900 };

/**
 * The initial port of a named broker. It is derived from the name, so a team has the same address on all its machines.
 */
async function firstPortOf(name: string, { env }: LifecycleContext): Promise<number> {
  const taken = portsOfOtherInstances(name, env);
  const offset = Number.parseInt(digestOf(name).slice(0, 8), 16);
  for (let i = 0; i < NAMED_PORTS.count; i++) {
    const port = NAMED_PORTS.first + ((offset + i) % NAMED_PORTS.count);
    if (!taken.has(port) && (await isPortFree(port))) return port;
  }
  return 0;
}

/** Chooses the port of a named broker whose options name none, or ask for any. It keeps its last one. */
export async function withAssignedPort({ options, node, hasListeners, context }: BrokerPlan): Promise<ServeOptions> {
  const { name, port, remembered } = options;
  if (name === undefined || port || (port === undefined && hasListeners)) return options;
  const last = portOfAddress(node?.entry?.bootstrapServers);
  if (port === 0 && (last === undefined || !(await isPortFree(last)))) {
    const moved = remembered && { ...remembered, changed: [...remembered.changed, MOVED_PORT] };
    return { ...options, assignedPort: 0, remembered: moved };
  }
  return {
    ...options,
    assignedPort: last ?? (name === DEFAULT_BROKER ? DEFAULT_PORT : await firstPortOf(name, context)),
  };
}
