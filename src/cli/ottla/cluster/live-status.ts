import type { Clock } from '../../../common/base/clock.ts';
import { SHUTDOWN_WAIT_REASON } from '../../../instances/lifecycle/cancellable.ts';
import { Cluster } from '../../../local/cluster/cluster.ts';
import { type ClusterStatus, clusterStatus, withCurrentProcessStates } from '../../../local/cluster/status.ts';
import { CommandError } from '../../framework/error.ts';
import { printResult } from '../../framework/render.ts';
import { LiveView } from '../../terminal/live-view.ts';
import { interruptible } from './interruption.ts';
import { exitNotice, liveText, printNotes, statusJson, statusTable, webUiText } from './print.ts';
import type { ClusterContext } from './subcommand.ts';

const UPDATE_MS = 1000;
/** Short, because a live view polls again soon and need not wait for an election. */
const STATUS_TIMEOUT_MS = 2000;

/**
 * Cluster status for a live view. Polls the brokers every second; a process that exits or is paused is shown
 * immediately. During an election, the last known status stays visible.
 */
class LiveStatus {
  readonly #clock: Clock;
  #lastStatus: ClusterStatus | undefined;
  #failure: unknown;
  #isUpdating = false;
  #nextUpdateMs = 0;
  #renderedStates = '';

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The status to show now; undefined when nothing has changed. */
  poll(cluster: Cluster): ClusterStatus | undefined {
    if (this.#failure !== undefined) throw this.#failure;
    if (!this.#isUpdating && this.#clock.monotonicMs() >= this.#nextUpdateMs) void this.#update(cluster);
    const states = cluster.nodes.map(({ id }) => `${id} ${cluster.process(id).state()}`).join();
    if (this.#lastStatus === undefined || states === this.#renderedStates) return undefined;
    this.#renderedStates = states;
    return withCurrentProcessStates(this.#lastStatus, cluster);
  }

  async #update(cluster: Cluster): Promise<void> {
    this.#isUpdating = true;
    this.#nextUpdateMs = this.#clock.monotonicMs() + UPDATE_MS;
    try {
      this.#lastStatus = await clusterStatus(cluster, STATUS_TIMEOUT_MS);
      this.#renderedStates = '';
    } catch (error) {
      this.#failure = error;
    }
    this.#isUpdating = false;
  }
}

/** Prints each new status until Ctrl-C. On a terminal it is redrawn in place. */
export function watchStatus({ io, open }: Pick<ClusterContext, 'io' | 'open'>): Promise<undefined> {
  const view = new LiveView(io);
  const live = new LiveStatus(io.clock);
  return interruptible(io, undefined, async ({ isInterrupted, sleep }): Promise<undefined> => {
    for (; !isInterrupted() && !io.stdout.closed; await sleep()) {
      const cluster = open();
      const status = live.poll(cluster);
      if (status === undefined) continue;
      if (io.output === 'json') await printResult(io, { json: statusJson(status) });
      else await view.show(() => (io.terminal.stdout ? liveText(status, cluster, io) : statusTable(status, io)));
    }
  }).finally(() => view.close());
}

/**
 * Watches a cluster until Ctrl-C, then stops all nodes. It shows the live status on a terminal, and otherwise reports
 * every node that exits. Other commands may change the cluster at the same time; nodes that they add are watched too.
 */
export async function superviseInForeground(started: Cluster, context: ClusterContext): Promise<void> {
  const { io, directory, environment } = context;
  const current = (): Cluster => Cluster.find(directory, environment) ?? started;
  const hasView = io.terminal.stdout && io.output === 'text';
  const view = new LiveView(io);
  const live = new LiveStatus(io.clock);
  await interruptible(io, SHUTDOWN_WAIT_REASON, async ({ isInterrupted, sleep }) => {
    // A node may have ended since the ready line.
    for (let running = started.nodes.map(({ id }) => id); !isInterrupted(); await sleep()) {
      const [cluster, before] = [current(), running];
      running = cluster.runningIds();
      for (const { id } of hasView ? [] : cluster.nodes)
        if (before.includes(id) && !running.includes(id)) io.stderr.write(exitNotice(cluster, id));
      const status = hasView ? live.poll(cluster) : undefined;
      if (status)
        await view.show(
          async () => `${await liveText(status, cluster, io, webUiText(started))}Ctrl-C stops the cluster.\n`,
        );
      if (running.length === 0 && !isInterrupted()) throw new CommandError('INSTANCE_ERROR', 'all nodes have stopped');
    }
  }).finally(() => view.close());
  printNotes(io, 'stopping ...');
  await current().stop();
}
