import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { normalizeConfigValue, validateConfigValue } from '../../../../common/base/text/config-values.ts';
import { formatCount, pluralize } from '../../../../common/base/text/counts.ts';
import type { FaultAction } from '../../../../common/protocol/fault-actions.ts';
import type { FaultState } from '../../api.ts';
import { Action } from '../components/action.tsx';
import { ConnectionLostBanner, LoadError, Loading } from '../components/basics.tsx';
import { FormDialog } from '../components/form-dialog.tsx';
import { useAction, useDialog } from '../components/hooks.ts';
import { TablePanel } from '../components/table.tsx';
import { useKeys } from '../keys.ts';
import { faults, openStreamPaths, request, testApiDisabledReason, useEventStream, useLatestEvent } from '../server.ts';

const PATH = '/ottla/v1/faults';
const LIVE_PATH = '/_/faults/live';
const BADGE_PATH = `${LIVE_PATH}?mark`;
/** Suggestions; the fields take all of Kafka's names. */
const APIS = [
  ...['Produce', 'Fetch', 'Metadata', 'ListOffsets', 'OffsetCommit', 'OffsetFetch', 'FindCoordinator', 'JoinGroup'],
  ...['SyncGroup', 'Heartbeat', 'ConsumerGroupHeartbeat', 'InitProducerId', 'EndTxn', 'ShareFetch', 'ShareAcknowledge'],
];
const ERRORS = [
  ...['NOT_ENOUGH_REPLICAS', 'NOT_LEADER_OR_FOLLOWER', 'REQUEST_TIMED_OUT', 'MESSAGE_TOO_LARGE', 'KAFKA_STORAGE_ERROR'],
  ...['OFFSET_OUT_OF_RANGE', 'TOPIC_AUTHORIZATION_FAILED', 'NOT_COORDINATOR', 'REBALANCE_IN_PROGRESS'],
];
const ACTIONS: Record<FaultAction | 'count', string> = {
  error: 'Return an error',
  delayMs: 'Delay',
  disconnect: 'Disconnect',
  silence: 'Never respond',
  count: 'Count only',
};
const TEXT_FIELDS = ['api', 'topic', 'group', 'transactionalId', 'clientId', 'user', 'error', 'when'];
const NUMBER_FIELDS = ['partition', 'node', 'skip', 'times', 'chance', 'seed'];

/** Reloads the faults, so that the user's own change appears before the next event. */
async function load(): Promise<void> {
  faults.value = (await request<{ faults: FaultState[] }>('GET', PATH)).faults;
}

/**
 * The badge in the header while a fault is active. It opens an event stream only on screens that have none, because a
 * browser allows just six connections per host across all tabs.
 */
export function FaultBadge(): JSX.Element | null {
  const hasOtherStream = openStreamPaths.value.some((path) => path !== BADGE_PATH);
  const needsStream = useSignal(false);
  useEffect(() => {
    needsStream.value = openStreamPaths.value.every((path) => path === BADGE_PATH);
  }, [hasOtherStream]);
  useEventStream(needsStream.value ? BADGE_PATH : null, {});
  const activeCount = faults.value?.filter(({ isActive }) => isActive).length ?? 0;
  if (activeCount === 0) return null;
  return (
    <a class="badge fault-mark" href="/faults">
      {pluralize(activeCount, 'active fault')}
    </a>
  );
}

/** The fault injection rules. */
export function Faults(): JSX.Element {
  const dialog = useDialog<'new'>();
  const { run, errorMessage } = useAction();
  useKeys(
    testApiDisabledReason.value === undefined
      ? [{ keys: 'n', description: 'Inject a fault', run: dialog.opener('new') }]
      : [],
  );
  const { connection } = useLatestEvent(LIVE_PATH, 'faults');
  const remove = (path: string) => () => run(() => request('DELETE', path).finally(load));
  const row = ({ id, description, hits, isActive }: FaultState): JSX.Element => (
    <tr key={id} class={isActive ? undefined : 'faint'}>
      <td>{id}</td>
      <td class="fault-rule">{description}</td>
      <td>{isActive ? 'active' : 'exhausted'}</td>
      <td class="number">{formatCount(hits)}</td>
      <td>
        <button type="button" class="quiet" aria-label={`Remove fault ${id}`} onClick={remove(`${PATH}/${id}`)}>
          Remove
        </button>
      </td>
    </tr>
  );
  const all = faults.value;
  return (
    <>
      <ConnectionLostBanner connection={connection} />
      {errorMessage && <LoadError error={errorMessage} />}
      <div class="tools">
        <Action label="Inject fault" disabledReason={testApiDisabledReason.value} onClick={dialog.opener('new')} />
        {all !== undefined && all.length > 1 && (
          <button type="button" class="quiet" onClick={remove(PATH)}>
            Remove all
          </button>
        )}
      </div>
      {all === undefined && connection !== 'lost' && <Loading />}
      {all?.length === 0 && (
        <div class="empty">
          <h1>No faults</h1>
          <p>Fault injection fails, delays or disconnects matching requests, to test how your clients recover.</p>
        </div>
      )}
      {all !== undefined && all.length > 0 && (
        <TablePanel
          class="panel faults"
          label="Faults"
          columns={['Id', 'Rule', 'Status', ['Hits', 'number'], '']}
          items={all}
          row={row}
        />
      )}
      {dialog.name === 'new' && <NewFaultDialog onClose={dialog.close} />}
    </>
  );
}

/** A plain number means milliseconds. */
function delayOf(text: string): number {
  const problem = validateConfigValue('delay.ms', text);
  if (problem !== undefined) throw new Error(problem.replace('delay.ms', 'The delay'));
  return Number(normalizeConfigValue('delay.ms', text));
}

/** The rule of a form; empty fields are left out. */
function ruleOf(form: FormData): Record<string, unknown> {
  const rule: Record<string, unknown> = {};
  for (const name of [...TEXT_FIELDS, ...NUMBER_FIELDS]) {
    const text = String(form.get(name) ?? '').trim();
    if (text !== '') rule[name] = NUMBER_FIELDS.includes(name) ? Number(text) : text;
  }
  const action = String(form.get('action'));
  if (action === 'delayMs') rule['delayMs'] = delayOf(String(form.get('delayMs')));
  return action === 'disconnect' || action === 'silence' ? { ...rule, [action]: true } : rule;
}

function Field(props: {
  readonly label: string;
  readonly name: string;
  /** Describes the default. A field without a placeholder is required. */
  readonly placeholder?: string;
  readonly suggestions?: readonly string[];
}): JSX.Element {
  const { label, name, placeholder, suggestions } = props;
  const common = { name, placeholder, required: placeholder === undefined, autocomplete: 'off' };
  const kind = NUMBER_FIELDS.includes(name)
    ? ({ inputMode: 'decimal', pattern: '[0-9]*[.]?[0-9]+' } as const)
    : { spellcheck: false };
  return (
    <label>
      {label}
      <input {...common} {...kind} list={suggestions && `fault-${name}`} />
      {suggestions && (
        <datalist id={`fault-${name}`}>
          {suggestions.map((value) => (
            <option key={value} value={value} />
          ))}
        </datalist>
      )}
    </label>
  );
}

function NewFaultDialog({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const action = useSignal('error');
  const choose = ({ currentTarget }: { readonly currentTarget: HTMLSelectElement }): void => {
    action.value = currentTarget.value;
  };
  const submit = (form: FormData): Promise<void> => request('POST', PATH, ruleOf(form)).then(load);
  return (
    <FormDialog title="Inject fault" action="Inject" onSubmit={submit} onClose={onClose}>
      <div class="pairs">
        <Field label="API" name="api" placeholder="all" suggestions={APIS} />
        <Field label="Topic" name="topic" placeholder="any" />
        <label>
          Action
          <select name="action" value={action.value} onChange={choose}>
            {Object.entries(ACTIONS).map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
        </label>
        {action.value === 'error' && <Field label="Error" name="error" suggestions={ERRORS} />}
        {action.value === 'delayMs' && <Field label="Delay, such as 500ms or 2s" name="delayMs" />}
        {action.value !== 'count' && (
          <label>
            When
            <select name="when">
              <option value="">Before the request is handled</option>
              <option value="after">After the request is handled</option>
            </select>
          </label>
        )}
        <Field label="Times" name="times" placeholder="unlimited" />
      </div>
      <details>
        <summary>More filters</summary>
        <div class="pairs">
          <Field label="Partition" name="partition" placeholder="any" />
          <Field label="Group" name="group" placeholder="any" />
          <Field label="Transactional id" name="transactionalId" placeholder="any" />
          <Field label="Client id" name="clientId" placeholder="any" />
          <Field label="User" name="user" placeholder="any" />
          <Field label="Node" name="node" placeholder="any" />
          <Field label="Requests to skip" name="skip" placeholder="0" />
          <Field label="Probability (0 to 1)" name="chance" placeholder="1" />
          <Field label="Random seed" name="seed" placeholder="random" />
        </div>
      </details>
    </FormDialog>
  );
}
