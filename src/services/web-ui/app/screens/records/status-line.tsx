import type { JSX } from 'preact';
import { approxPrefix, formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import { findTerm } from '../../../records/control-terms.ts';
import type { RecordList } from './state.ts';

const MAX_NAMED_TOPICS = 3;

interface StatusLineProps {
  readonly list: RecordList;
  readonly search: string;
  readonly isPaused: boolean;
  readonly isReading: boolean;
  readonly showNewest: () => void;
}

/** Shows whether the list is live, the record count and rate, and the button that jumps to the newest records. */
export function StatusLine({ list, search, isPaused, isReading, showNewest }: StatusLineProps): JSX.Element {
  const { status, pendingCount, isPaging, isNewestFirst } = list;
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
        {[search ? matchesText(list) : totalsText(list), topicText(list, search), ...list.notes.value]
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
      {[list.warning.value, list.readError.value].map(
        (text) =>
          text !== undefined && (
            <span key={text} class="problem" role="alert">
              {text}
            </span>
          ),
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
  return `${pluralize(records.value.length, 'record')} ${hasMore.older || hasMore.newer ? 'loaded' : 'found'}`;
}

/** The status may still be that of the previous search. */
function topicText({ status, records }: RecordList, search: string): string {
  const topic = status.value?.topic;
  if (!topic || topic.name !== findTerm(search, 'topic')?.value || topic.recordCount <= records.value.length) return '';
  return `${approxPrefix(topic.isEstimate)}${pluralize(topic.recordCount, 'record')} in ${topic.name}`;
}

function totalsText({ status: { value: status } }: RecordList): string {
  if (status === undefined) return '';
  const rate = status.recordsPerSecond > 0 ? ` · ${formatCount(status.recordsPerSecond)} records/s` : '';
  return `${approxPrefix(status.isEstimate)}${pluralize(status.recordCount, 'record')} in ${pluralize(status.topicCount, 'topic')}${rate}`;
}
