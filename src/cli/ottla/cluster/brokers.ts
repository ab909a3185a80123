import { realDirectory } from '../../../common/base/system/files/real-directory.ts';
import { CONTAINER_HOST } from '../../../common/configs/container-listener.ts';
import { instanceLabel } from '../../../instances/instance.ts';
import { localInstances, RUNNING } from '../../../instances/instances.ts';
import { reportVariables } from '../../../instances/lifecycle/cluster-variables.ts';
import { Cluster } from '../../../local/cluster/cluster.ts';
import { DEFAULT_BROKERS } from '../../../local/cluster/spec/plan.ts';
import { CommandError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { integerInRange } from '../../framework/options/values.ts';
import { replacementHint } from '../../instances/resize-hints.ts';
import { interruptible } from './interruption.ts';
import { eventResult } from './print.ts';
import { defineSubcommand, parseNodeId } from './subcommand.ts';

export const addBroker = defineSubcommand({
  name: 'add-broker',
  summary: 'Add a broker and start it',
  keywords: 'scale grow',
  options: () => [
    option('--port <port>', 'Its port, or 0 for a free one (default: the next)', integerInRange(0, 65_535)),
  ],
  examples: { 'ottla cluster add-broker': 'Add a broker on the next port' },
  async run({ io, directory, environment, lifecycle, open }, _args, { port }: { readonly port?: number }) {
    const [broker, ...others] = localInstances(io.env, RUNNING).filter(({ isRunning }) => isRunning);
    if (
      broker?.kind === 'broker' &&
      others.length === 0 &&
      !Cluster.find(directory, environment)?.runningIds().length
    ) {
      const hint = replacementHint(broker, DEFAULT_BROKERS, io.env);
      throw new CommandError('NOT_FOUND', `no cluster is running, and ${instanceLabel(broker)} cannot become one`, {
        hint,
      });
    }
    const cluster = open();
    const node = await cluster.addBroker(port);
    reportVariables(cluster, lifecycle);
    const containerSuffix =
      node.containerPort === undefined ? '' : `, for containers on ${CONTAINER_HOST}:${node.containerPort}`;
    const event = `node ${node.id} added on ${node.host}:${node.port}${containerSuffix}`;
    return { text: event, json: { event, node } };
  },
});

export const removeBroker = defineSubcommand({
  name: 'remove-broker',
  summary: 'Reassign the replicas of a broker, and remove it',
  keywords: 'decommission drain',
  arguments: { '<node>': 'Node ID' },
  examples: { 'ottla cluster remove-broker 4': 'Decommission broker 4' },
  writes: true,
  allowsExecCluster: false,
  async run({ io, directory, open }, [node]) {
    const instance = localInstances(io.env, { directories: [directory] }).find(
      (known) => known.directory === realDirectory(directory),
    );
    if (instance?.kind === 'cluster' && open().node(parseNodeId(node)).roles.includes('controller')) {
      const hint = open().nodes.length > 1 ? replacementHint(instance, 1, io.env) : undefined;
      throw new CommandError('INSTANCE_ERROR', `node ${parseNodeId(node)} is a controller and cannot be removed`, {
        hint,
      });
    }
    await interruptible(io, undefined, ({ isInterrupted }) => open().removeBroker(parseNodeId(node), isInterrupted));
    return eventResult(`node ${parseNodeId(node)} removed`);
  },
});
