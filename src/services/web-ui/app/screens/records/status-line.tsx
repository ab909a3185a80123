import type { JSX } from 'preact';
import { approxPrefix, formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import type { LiveStatus } from '../../../api.ts';
import type { RecordList } from './state.ts';
import { isEverything, onlyTopicOf, type RecordView } from './view.ts';

const MAX_NAMED_TOPICS = 3;

interface StatusLineProps {
  readonly list: RecordList;
  readonly view: RecordView;
  readonly isPaused: boolean;
  readonly isReading: boolean;
  readonly showNewest: () => void;
}

/** Shows whether the list is live, the record count and rate, and the button that jumps to the newest records. */
export function StatusLine({ list, view, isPaused, isReading, showNewest }: StatusLineProps): JSX.Element {
  const { status, pendingCount, isPaging, isNewestFirst } = list;
  const problems = [list.warning.value ?? [], list.readProblems.value.error ?? []].flat();
  const progress = list.progress.value;
  const unreadableTopics = status.value?.unreadableTopics ?? [];
  const isLive = !isPaused && !isPaging.value && (isNewestFirst.value ? !isReading : !list.hasMore.value?.newer);
  return (
    <div class="tools status">
      {list.hasMore.value !== undefined && (
        <span class={isLive ? 'badge open' : 'badge neutral'}>
          {isLive ? 'Live' : isPaused ? 'Paused' : 'Browsing'}
        </span>
      )}
      <span class="faint" role="status">
        {[isEverything(view) ? totalsText(list) : matchesText(list), topicText(list, view), ...list.notes.value]
          .filter(Boolean)
          .join(' · ')}
      </span>
      {unreadableTopics.length > 0 && (
        <span class="problem" title={unreadableTopics.join(', ')}>
          No Read permission on{' '}
          {unreadableTopics.length > MAX_NAMED_TOPICS
            ? pluralize(unreadableTopics.length, 'topic')
            : unreadableTopics.join(', ')}
          .
        </span>
      )}
      {problems.length > 0 && (
        <div class="problem read-errors" role="alert">
          {problems.map((text) => (
            <p key={text}>{text}</p>
          ))}
        </div>
      )}
      {progress !== undefined && (
        <span>
          Scanned {formatCount(progress.scanned)} of {formatCount(progress.total)}{' '}
          <button type="button" class="quiet" onClick={() => list.stopLoading()}>
            Stop
          </button>
        </span>
      )}
      {isLive && list.isSampling.value && (
        <span>High rate: skipping to the newest records. Scroll down for all of them.</span>
      )}
      {!isLive && isNewestFirst.value && (pendingCount.value > 0 || isPaging.value) && (
        <button type="button" class="main" onClick={showNewest}>
          {pendingCount.value > 0 ? pluralize(pendingCount.value, 'new record') : 'Back to newest'}
        </button>
      )}
    </div>
  );
}

function matchesText({ records, hasMore: { value: hasMore } }: RecordList): string {
  if (hasMore === undefined) return '';
  const aborted = records.value.filter(({ transaction }) => transaction?.state === 'aborted').length;
  const suffix = aborted === 0 ? '' : `, including ${formatCount(aborted)} aborted`;
  return `${pluralize(records.value.length, 'record')} ${hasMore.older || hasMore.newer ? 'loaded' : 'found'}${suffix}`;
}

/** The status may still be that of the previous search. */
function topicText({ status, records }: RecordList, view: RecordView): string {
  const topic = status.value?.topic;
  if (
    !topic ||
    topic.name !== onlyTopicOf(view) ||
    topic.recordCount + (topic.abortedCount ?? 0) <= records.value.length
  )
    return '';
  return countText(topic, topic.name);
}

function totalsText({ status: { value: status } }: RecordList): string {
  if (status === undefined) return '';
  const rate = status.recordsPerSecond > 0 ? ` · ${formatCount(status.recordsPerSecond)} records/s` : '';
  return countText(status, pluralize(status.topicCount, 'topic')) + rate;
}

function countText(counts: Pick<LiveStatus, 'recordCount' | 'abortedCount' | 'isEstimate'>, scope: string): string {
  const prefix = approxPrefix(counts.isEstimate);
  const suffix = counts.abortedCount ? `, plus ${prefix}${formatCount(counts.abortedCount)} aborted` : '';
  return `${prefix}${pluralize(counts.recordCount, 'record')} in ${scope}${suffix}`;
}
