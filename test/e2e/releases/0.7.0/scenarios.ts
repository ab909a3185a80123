/** The successes and failures of the command lines that 0.7.0 added. record.ts writes their results to outputs.txt. */
import { freePort } from '../../../support/processes.ts';
import type { Recorder, Scenario } from '../outputs/recorder.ts';

export const scenarios: readonly Scenario[] = [
  ...(['text', 'json'] as const).map((format) => ({ name: 'otherTools', play: otherTools, format })),
  { name: 'startCluster', play: startCluster, format: 'json' },
];

/** The commands and options of other tools, and lists. */
async function otherTools(recorder: Recorder): Promise<void> {
  const { machine } = recorder;
  await machine.serve('--name shop --topic orders');
  machine.env['OTTLA_PROFILE'] = 'shop';
  await machine.run('ottla produce orders', { input: 'tea\nmilk\n' });
  await recorder.run(`
    table  get topics
    table  cluster info
    prose  cluster health
    fails  delete topic orders
    prose  configs set retention.ms=1d,cleanup.policy=[compact,delete] -t orders
    table  configs retention.ms cleanup.policy -t orders
  `);
}

async function startCluster(recorder: Recorder): Promise<void> {
  recorder.machine.values['PORT'] = await freePort();
  await recorder.run(`
    fails  start --brokers 0
    prose  start --brokers 1 --port $PORT --allow-control
    setup  stop cluster
    prose  start cluster --no-allow-control
    fails  clear --profile cluster
    table  ps
  `);
}
