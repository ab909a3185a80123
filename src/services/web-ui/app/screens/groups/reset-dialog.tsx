import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { approxPrefix, formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import type { GroupDetail, OffsetChange, OffsetResetRequest } from '../../../api.ts';
import { FormDialog } from '../../components/form-dialog.tsx';
import { bindInput } from '../../components/hooks.ts';
import { Payload } from '../../components/payload.tsx';
import { TableHead } from '../../components/table.tsx';
import { pathTo } from '../../route.ts';
import { request, useFetch } from '../../server.ts';

const PREVIEW_DEBOUNCE_MS = 250;
const MAX_PREVIEW_ROWS = 20;

type Kind = OffsetResetRequest['to']['kind'];

const KINDS: readonly (readonly [Kind, string])[] = [
  ['earliest', 'Earliest'],
  ['latest', 'Latest'],
  ['time', 'Timestamp'],
  ['offset', 'Offset'],
  ['shift', 'Shift by'],
];

/** The reset target from the form fields; undefined while a value is missing. */
function resetTargetOf(kind: Kind, value: string): OffsetResetRequest['to'] | undefined {
  if (kind === 'earliest' || kind === 'latest') return { kind };
  const number = kind === 'time' ? new Date(value).getTime() : Number(value);
  if (value === '' || !Number.isSafeInteger(number)) return undefined;
  if (kind === 'time') return { kind, timestampMs: number };
  return kind === 'offset' ? { kind, offset: number } : { kind, by: number };
}

/** Resets the offsets of a group, with a preview of the next record to consume in each partition. */
export function ResetDialog({
  group,
  onClose,
}: {
  readonly group: GroupDetail;
  readonly onClose: () => void;
}): JSX.Element {
  const topic = useSignal('');
  const partition = useSignal('');
  const kind = useSignal<Kind>('earliest');
  const value = useSignal('');
  const path = `/_${pathTo('groups', group.groupId)}/offsets`;
  const target = resetTargetOf(kind.value, value.value);
  const reset = target && {
    topic: topic.value || null,
    partition: partition.value === '' ? null : Number(partition.value),
    to: target,
  };
  // A failed preview is retried, because the members may have stopped.
  const { value: changes, errorMessage } = useFetch(reset === undefined ? null : JSON.stringify(reset), {
    load: () => request<OffsetChange[]>('POST', `${path}/preview`, reset),
    debounceMs: PREVIEW_DEBOUNCE_MS,
  });
  const submit = async (): Promise<void> => {
    if (reset === undefined) throw new Error('Enter the position to reset to.');
    const previewed = changes?.map((change) => ({ topic: change.topic, partition: change.partition, to: change.to }));
    await request('POST', path, { ...reset, previewed: reset.to.kind === 'shift' ? previewed : undefined });
  };
  return (
    <FormDialog
      title={`Reset offsets of ${group.groupId}`}
      action="Reset offsets"
      isComplete={reset !== undefined && changes !== undefined}
      onSubmit={submit}
      onClose={onClose}
    >
      <div class="columns">
        <label>
          Topic
          <input
            list="group-topics"
            placeholder={group.topics.length > 0 ? 'all topics of the group' : 'topic name'}
            value={topic.value}
            spellcheck={false}
            onInput={bindInput(topic)}
          />
          <datalist id="group-topics">
            {group.topics.map((name) => (
              <option key={name} value={name} />
            ))}
          </datalist>
        </label>
        <label>
          Partition
          <input type="number" min="0" placeholder="all" value={partition.value} onInput={bindInput(partition)} />
        </label>
      </div>
      <label>
        Reset to
        <select
          value={kind.value}
          onChange={(event) => {
            kind.value = event.currentTarget.value as Kind;
            value.value = '';
          }}
        >
          {KINDS.map(([name, label]) => (
            <option key={name} value={name}>
              {label}
            </option>
          ))}
        </select>
      </label>
      {kind.value !== 'earliest' && kind.value !== 'latest' && (
        <label>
          {kind.value === 'time' ? 'Timestamp' : kind.value === 'offset' ? 'Offset' : 'Shift (negative to rewind)'}
          <input
            type={kind.value === 'time' ? 'datetime-local' : 'number'}
            step="1"
            value={value.value}
            onInput={bindInput(value)}
          />
        </label>
      )}
      {errorMessage !== undefined && <p class="problem">{errorMessage}</p>}
      {changes !== undefined && <Preview changes={changes} />}
    </FormDialog>
  );
}

/** The number of records that the changes skip (sign 1) or replay (sign -1). */
function countRecordsMoved(changes: readonly OffsetChange[], sign: 1 | -1): number {
  const moved = changes.filter(({ from, to: offset }) => sign * (offset - (from ?? offset)) > 0);
  return moved.reduce((sum, { recordCount = 0 }) => sum + recordCount, 0);
}

function Preview({ changes }: { readonly changes: readonly OffsetChange[] }): JSX.Element {
  const [replayed, skipped] = [countRecordsMoved(changes, -1), countRecordsMoved(changes, 1)];
  const estimateMark = approxPrefix(changes.some(({ isEstimate }) => isEstimate));
  return (
    <>
      {replayed > 0 && <p>{estimateMark + pluralize(replayed, 'record')} will be consumed again.</p>}
      {skipped > 0 && <p>{estimateMark + pluralize(skipped, 'record')} will be skipped.</p>}
      <ChangeTable changes={changes} />
    </>
  );
}

function ChangeTable({ changes }: { readonly changes: readonly OffsetChange[] }): JSX.Element {
  return (
    <table class="table preview">
      <TableHead columns={['Partition', ['Current', 'number'], ['New', 'number'], 'Next record']} />
      <tbody>
        {changes.slice(0, MAX_PREVIEW_ROWS).map(({ topic, partition, from, to: offset, nextRecord }) => (
          <tr key={`${topic} ${partition}`}>
            <td>
              {topic}-{partition}
            </td>
            <td class="number">{from === null ? '' : formatCount(from)}</td>
            <td class="number">{formatCount(offset)}</td>
            <td>
              {nextRecord === null ? (
                <span class="faint">none (log end)</span>
              ) : (
                <Payload text={nextRecord.value} format={nextRecord.format} />
              )}
            </td>
          </tr>
        ))}
      </tbody>
      {changes.length > MAX_PREVIEW_ROWS && (
        <caption>and {pluralize(changes.length - MAX_PREVIEW_ROWS, 'more partition')}</caption>
      )}
    </table>
  );
}
