/** Runs scenarios concurrently, in three phases: before, during and after one shared outage. */
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../../../src/common/base/errors.ts';
import { until } from '../../../../support/wait.ts';
import type { LedgerCluster } from './ledger-cluster.ts';
import { namedPartitions, unfinishedPartitions, violationsOf } from './oracle.ts';
import { PipedConsumer, type Target, TIMEOUT_MS } from './piped-consumer.ts';
import { type ConsumerPlan, healthyPartitions, isInterrupted, type Scenario, VICTIM } from './scenario.ts';

const POLL_MS = 100;
const LONG_REBALANCE_MS = 3000;
const STALL_MS = TIMEOUT_MS + 2000;
/** The first member's reader takes this much during a rebalance, which is too little to finish a partition. */
const REBALANCE_BYTES = 130_000;
/** When all output fits in the pipe, `head` must exit before the last write. Kafka's consumer can lose that race too. */
const HEAD_ATTEMPTS = 5;
const OUTRAN_HEAD = 'pipe: the consumer committed the whole topic into a closed pipe';

function waitFor(what: string, condition: () => boolean | Promise<boolean>): Promise<boolean> {
  return until(what, async () => (await condition()) || sleep(POLL_MS, false), 90_000);
}

class ScenarioRun {
  readonly scenario: Scenario;
  readonly consumers: PipedConsumer[] = [];
  readonly violations: string[] = [];
  readonly #cluster: LedgerCluster;
  readonly #target: Target;

  constructor(cluster: LedgerCluster, scenario: Scenario, target: Target) {
    this.#cluster = cluster;
    this.scenario = scenario;
    this.#target = target;
  }

  async beforeOutage(): Promise<void> {
    const { outage, first } = this.scenario;
    if (first.end === 'head') return this.#pipeIntoHead();
    if (outage?.starts !== 'before') await this.#readToPause();
    if (outage !== undefined) return;
    await this.#continue();
    await this.#finish();
  }

  async duringOutage(fenced: Promise<unknown>): Promise<void> {
    const { outage, first } = this.scenario;
    // A consumer with a timeout may give up during a failover, so its reader holds it back until then.
    const hasTimeout = !outage?.returns && (first.end === 'exit' || first.end === 'timeout');
    if (outage?.starts === 'before' || hasTimeout) await fenced;
    if (outage?.starts === 'before') await this.#readToPause();
    await this.#continue();
    if (!isInterrupted(first)) {
      const healthy = healthyPartitions(this.scenario);
      const haveArrived = () => !unfinishedPartitions(this).some((partition) => healthy.includes(partition));
      await this.#whileRunning('the healthy partitions arrive', haveArrived);
      if (!haveArrived()) throw new Error('availability: the consumer ended without the healthy partitions');
      await this.#whileRunning('the unavailable partitions are named', () =>
        unfinishedPartitions(this).every((partition) =>
          this.consumers.some((consumer) => namedPartitions(consumer).includes(partition)),
        ),
      );
    }
    if (!outage?.returns) await this.#finish();
  }

  async afterOutage(): Promise<void> {
    if (this.scenario.outage?.returns) await this.#finish();
  }

  fail(error: unknown): void {
    this.violations.push(messageOf(error));
    for (const consumer of this.consumers) consumer.kill('SIGKILL');
  }

  #start(plan: ConsumerPlan): PipedConsumer {
    const consumer = new PipedConsumer(this.scenario, plan, this.#target);
    this.consumers.push(consumer);
    return consumer;
  }

  #whileRunning(what: string, condition: () => boolean | Promise<boolean>, consumers = this.consumers) {
    return waitFor(what, () => consumers.every(({ hasEnded }) => hasEnded) || condition());
  }

  async #pipeIntoHead(): Promise<void> {
    const { first, fitsInPipe, recordsPerPartition } = this.scenario;
    const consumer = this.#start(first);
    await waitFor('the closed pipe ends the consumer', async () => {
      const { hasEnded, readBytes } = consumer;
      if (fitsInPipe && readBytes > 0 && (await this.#committed())?.[0] === recordsPerPartition)
        throw new Error(OUTRAN_HEAD);
      return hasEnded;
    });
    await this.#finish();
  }

  async #readToPause(): Promise<void> {
    const { first, second, pauseAtBytes } = this.scenario;
    const consumer = this.#start(first);
    consumer.limitBytes = pauseAtBytes;
    await this.#whileRunning('the first records arrive', () => consumer.readBytes >= pauseAtBytes);
    if (second !== undefined) await this.#addMember(consumer, second);
  }

  /** A member that leaves early has left before the first one resumes, so the group must always finish the topic. */
  async #addMember(first: PipedConsumer, plan: ConsumerPlan): Promise<void> {
    const { name } = this.#target;
    const unblock = this.scenario.hasLongRebalance ? await this.#cluster.blockRebalance(name) : undefined;
    const second = this.#start(plan);
    if (plan.end === 'signal' || plan.reader === 'stalled') second.limitBytes = 1;
    const hasJoined = async () => second.readBytes > 0 || (await this.#cluster.memberCount(name)) > 1;
    await this.#whileRunning('the second member joins', hasJoined, [second]);
    if (first.plan.reader !== 'stalled') first.limitBytes += REBALANCE_BYTES;
    const leavesEarly = plan.end === 'count' || plan.end === 'signal';
    if (!leavesEarly && first.plan.reader === 'slow') first.resume();
    if (unblock !== undefined) {
      await sleep(LONG_REBALANCE_MS);
      // The second member has never had an assignment, so it holds nothing.
      if (first.hasEnded && unfinishedPartitions(this).length > 0)
        throw new Error('exit: the consumer ended during a rebalance');
      await unblock();
    }
    if (!leavesEarly && first.plan.reader !== 'stalled') return;
    await this.#whileRunning('the second member gets records', () => second.readBytes > 0, [second]);
    if (!leavesEarly) return;
    if (plan.end === 'signal') second.kill();
    if (plan.end === 'count' || plan.reader !== 'stalled') second.resume();
    await waitFor(
      'the second member leaves',
      async () => second.hasEnded && (await this.#cluster.memberCount(name)) < 2,
    );
  }

  /** Ends the pause. A stalled reader outlasts the consumer's timeout, and reads nothing after a signal. */
  async #continue(): Promise<void> {
    const { first, outage, second } = this.scenario;
    if (isInterrupted(first)) this.consumers[0]?.kill();
    if (first.reader === 'stalled') {
      if (isInterrupted(first)) return;
      if (outage === undefined && second === undefined) await sleep(STALL_MS);
    }
    for (const consumer of this.consumers) consumer.resume();
  }

  async #finish(): Promise<void> {
    const following = this.consumers.filter(({ plan }) => plan.end === 'follow');
    if (this.scenario.outage?.returns !== false)
      await this.#whileRunning('all records arrive', () => unfinishedPartitions(this).length === 0, following);
    const others = this.consumers.filter((consumer) => !following.includes(consumer));
    await waitFor('the consumers end', () => others.every(({ hasEnded }) => hasEnded));
    for (const consumer of following) consumer.kill();
    await waitFor('the signal ends the consumers', () => following.every(({ hasEnded }) => hasEnded));
    this.violations.push(...violationsOf(this, await this.#committed()));
  }

  async #committed(): Promise<number[] | undefined> {
    return this.scenario.protocol && this.#cluster.committedOffsets(this.#target.name, this.scenario);
  }
}

function reportOf({ scenario, violations, consumers }: ScenarioRun): string {
  const outputs = consumers.map(
    ({ plan, status, offsets, stderr }) =>
      `${plan.tool}: status ${status}, records [${offsets.map(({ length }) => length)}], stderr:\n${stderr}`,
  );
  return [JSON.stringify(scenario), ...violations, ...outputs].join('\n');
}

/** Returns a report for each seed with violations. Either all of the scenarios have an outage, or none. */
export async function runScenarios(
  cluster: LedgerCluster,
  root: string,
  scenarios: readonly Scenario[],
  attempt = 1,
): Promise<Map<number, string>> {
  const { bootstrap } = cluster.nodes;
  const runs = await Promise.all(
    scenarios.map(async (one) => new ScenarioRun(cluster, one, { root, bootstrap, name: await cluster.fill(one) })),
  );
  const phase = (step: (run: ScenarioRun) => Promise<void>) =>
    Promise.all(
      runs
        .filter(({ violations }) => violations.length === 0)
        .map((run) => step(run).catch((error: unknown) => run.fail(error))),
    );
  try {
    await phase((run) => run.beforeOutage());
    if (scenarios.some(({ outage }) => outage !== undefined)) {
      await cluster.nodes.runSubcommand('kill', `${VICTIM}`);
      const fenced = waitFor('the dead broker is fenced', () => cluster.isVictimFenced());
      await Promise.all([fenced, phase((run) => run.duringOutage(fenced))]);
      await cluster.nodes.runSubcommand('start', `${VICTIM}`);
      await phase((run) => run.afterOutage());
      await cluster.restoreLeaders();
    }
  } finally {
    for (const consumer of runs.flatMap(({ consumers }) => consumers)) consumer.kill('SIGKILL');
  }
  const reports = new Map<number, string>();
  for (const run of runs.filter(({ violations }) => violations.length > 0)) {
    const { scenario, violations } = run;
    const report =
      violations.includes(OUTRAN_HEAD) && attempt < HEAD_ATTEMPTS
        ? (await runScenarios(cluster, root, [scenario], attempt + 1)).get(scenario.seed)
        : reportOf(run);
    if (report !== undefined) reports.set(scenario.seed, report);
  }
  return reports;
}
