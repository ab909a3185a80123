import { durationText } from '../../base/text/durations.ts';
import { sizeText } from '../../base/text/sizes.ts';

const MINUTE_MS = 60_000;

/** The facts that decide when records are deleted or compacted. */
export interface CleanupFacts {
  /** The value of a config of the topic. */
  readonly config: (name: string) => string;
  readonly recordCount: number;
  /** The time of the oldest record; undefined when there is none, or when it has no time. */
  readonly oldestMs: number | undefined;
  /** The size of the largest partition; undefined when unknown. */
  readonly largestBytes: number | undefined;
  /** True when a partition has files that are full or old, and so closed; undefined when unknown. */
  readonly hasClosedFiles: boolean | undefined;
  readonly nowMs: number;
}

/** Sentences that say when retention and compaction act next. */
export function cleanupSentences(facts: CleanupFacts): string[] {
  const policies = facts
    .config('cleanup.policy')
    .split(',')
    .map((item) => item.trim());
  return [
    ...(policies.includes('delete') ? retentionSentences(facts) : []),
    ...(policies.includes('compact') ? compactionSentences(facts) : []),
  ];
}

function retentionSentences(facts: CleanupFacts): string[] {
  const retentionMs = Number(facts.config('retention.ms'));
  const retentionBytes = Number(facts.config('retention.bytes'));
  if (retentionMs < 0 && retentionBytes < 0) return ['Records are kept forever.'];
  const sentences: string[] = [];
  if (retentionMs >= 0)
    sentences.push(
      `Records older than ${durationText(retentionMs, 'readable')} are deleted.${next(facts, retentionMs)}`,
    );
  if (retentionBytes >= 0) {
    const { largestBytes } = facts;
    const now = largestBytes === undefined ? '' : ` The largest has ${sizeText(largestBytes)} now.`;
    sentences.push(`A partition that is larger than ${sizeText(retentionBytes)} loses its oldest records.${now}`);
  }
  return sentences;
}

/** The state of the oldest record. Records go by whole files, so it can outlive the limit. */
function next({ oldestMs, nowMs, recordCount }: CleanupFacts, retentionMs: number): string {
  if (recordCount === 0 || oldestMs === undefined) return '';
  const ageMs = nowMs - oldestMs;
  if (ageMs < retentionMs - MINUTE_MS) {
    return ` The oldest is ${ageText(ageMs)} old, so nothing is due for ${ageText(retentionMs - ageMs)}.`;
  }
  return ` The oldest is ${ageText(ageMs)} old. It goes together with its file, as soon as the newest record in that file is old enough, too.`;
}

/** An age without seconds, so that the sentence changes rarely. */
function ageText(ageMs: number): string {
  return ageMs < MINUTE_MS ? 'less than a minute' : durationText(Math.floor(ageMs / MINUTE_MS) * MINUTE_MS, 'readable');
}

function compactionSentences({ config, hasClosedFiles }: CleanupFacts): string[] {
  const ratio = Math.round(Number(config('min.cleanable.dirty.ratio')) * 100);
  const closes = `${durationText(Number(config('segment.ms')), 'readable')} or at ${sizeText(Number(config('segment.bytes')))}`;
  return [
    `Compaction keeps only the newest record of each key. It begins when ${ratio} % of the closed files are new.`,
    hasClosedFiles === false
      ? `Nothing is compacted yet: each partition still writes its first file, which closes after ${closes}.`
      : `The file that is being written is left alone until it closes, after ${closes}.`,
  ];
}
