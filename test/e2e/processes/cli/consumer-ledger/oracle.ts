/** Checks the output, warnings, exit codes and committed offsets of a scenario against its ledger. */
import { constants } from 'node:os';
import type { PipedConsumer } from './piped-consumer.ts';
import { healthyPartitions, isInterrupted, type Scenario } from './scenario.ts';

/** The capacity of a pipe, plus what `head` may read beyond its last line. */
const MAX_DISCARDED_BYTES = 2 * 64 * 1024;
const UNAVAILABLE = /^.*(?:no leader; waiting|unavailable; retrying)/gm;
const UNFINISHED = /did not finish [^:\n]*/g;

export interface History {
  readonly scenario: Scenario;
  readonly consumers: readonly PipedConsumer[];
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

function printedOffsets({ consumers }: History, partition: number): Set<number> {
  return new Set(consumers.flatMap(({ offsets }) => offsets[partition] ?? []));
}

export function unfinishedPartitions(history: History): number[] {
  const { replicas, recordsPerPartition } = history.scenario;
  return [...replicas.keys()].filter(
    (partition) =>
      sum(history.consumers.map(({ offsets }) => offsets[partition]?.length ?? 0)) < recordsPerPartition ||
      printedOffsets(history, partition).size < recordsPerPartition,
  );
}

/** The partitions in the matching messages on stderr, once for each mention. */
export function namedPartitions({ stderr }: PipedConsumer, message = UNAVAILABLE): number[] {
  const messages = stderr.match(message) ?? [];
  return [...messages.join('\n').matchAll(/\bledger\w+-(\d+)/g)].map(([, partition]) => Number(partition));
}

function warnedCount({ stderr }: PipedConsumer): number {
  return sum([...stderr.matchAll(/up to (\d+) records? may be consumed again/g)].map(([, count]) => Number(count)));
}

function* checkOutput({ scenario }: History, consumer: PipedConsumer): Generator<string> {
  const { plan, offsets, corruptLines, partialLine } = consumer;
  if (corruptLines.length > 0) yield `output: a line is not in the ledger: ${corruptLines[0]?.slice(0, 80)}`;
  const mayBeCut = scenario.protocol ? warnedCount(consumer) > 0 : isInterrupted(plan);
  if (partialLine !== '' && !mayBeCut) yield 'output: the last line is incomplete';
  for (const [partition, all] of offsets.entries())
    if ([...new Set(all)].some((offset, i, distinct) => offset < (distinct[i - 1] ?? 0)))
      yield `output: partition ${partition} is out of order`;
  const count = offsets.flat().length;
  if ((plan.end === 'count' || plan.end === 'head') && count !== plan.count)
    yield `output: ${count} records instead of ${plan.count}`;
  const named = namedPartitions(consumer);
  if (new Set(named).size < named.length) yield `availability: a partition is named twice: ${named}`;
}

function* checkEnd(history: History, consumer: PipedConsumer): Generator<string> {
  const { plan, status } = consumer;
  const { outage } = history.scenario;
  const unfinished = unfinishedPartitions(history);
  const givesUp = plan.end === 'exit' && outage?.returns === false && unfinished.length > 0;
  const hasSignal = isInterrupted(plan) || plan.end === 'follow';
  const expected = hasSignal ? 128 + constants.signals[plan.signal] : Number(givesUp);
  if (status !== expected) yield `status: ${plan.tool} ended with ${status} instead of ${expected}`;
  if (!givesUp && plan.end !== 'exit-signal') return;
  const named = namedPartitions(consumer, UNFINISHED);
  // A write that a signal has interrupted may still arrive, so a partition may then be named in excess.
  if (unfinished.some((partition) => !named.includes(partition)) || (givesUp && named.length > unfinished.length))
    yield `exit: partitions [${unfinished}] are unfinished, but [${named}] are named`;
}

function* checkCompleteness(history: History): Generator<string> {
  const { scenario, consumers } = history;
  const { first, outage, replicas } = scenario;
  for (const partition of replicas.keys()) {
    const printed = printedOffsets(history, partition);
    if ([...printed].some((offset) => offset >= printed.size)) yield `output: partition ${partition} has a gap`;
  }
  if (first.end !== 'exit' && first.end !== 'timeout' && first.end !== 'follow') return;
  for (const partition of unfinishedPartitions(history)) {
    const { size } = printedOffsets(history, partition);
    if (outage?.returns || healthyPartitions(scenario).includes(partition))
      yield `${first.end}: partition ${partition} has ${size} of ${scenario.recordsPerPartition} records`;
    else if (!consumers.some((consumer) => namedPartitions(consumer).includes(partition)))
      yield `availability: partition ${partition} is not named`;
  }
}

function* checkCommits(history: History, committed: readonly number[] | undefined): Generator<string> {
  const { scenario, consumers } = history;
  const { first, second, outage, lineBytes } = scenario;
  const printed = scenario.replicas.map((_, partition) => printedOffsets(history, partition).size);
  const leads = printed.map((count, partition) => count - (committed?.[partition] ?? count));
  const skipped = -sum(leads.filter((lead) => lead < 0));
  if (skipped * lineBytes > (first.end === 'head' ? MAX_DISCARDED_BYTES : 0))
    yield `loss: offsets [${committed}] are committed, but only [${printed}] records were written`;
  const uncommitted = sum(leads.filter((lead) => lead > 0));
  const duplicates = sum(consumers.map(({ offsets }) => offsets.flat().length)) - sum(printed);
  const warned = sum(consumers.map(warnedCount));
  if (duplicates + uncommitted > warned)
    yield `duplicates: ${duplicates} records are repeated and ${uncommitted} uncommitted, but warnings cover ${warned}`;
  const isUndisturbed = !second && !outage && (first.end === 'exit' || first.end === 'count');
  if (warned > 0 && (isUndisturbed || committed === undefined)) yield 'duplicates: the warning has no cause';
}

/**
 * The violations after all consumers have ended. Each starts with the name of its invariant.
 * @param committed the group's offset for each partition; undefined without a group
 */
export function violationsOf(history: History, committed: readonly number[] | undefined): string[] {
  return [
    ...history.consumers.flatMap((consumer) => [...checkOutput(history, consumer), ...checkEnd(history, consumer)]),
    ...checkCompleteness(history),
    ...checkCommits(history, committed),
  ];
}
