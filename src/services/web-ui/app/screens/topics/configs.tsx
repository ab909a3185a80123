import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import type { TopicConfigDetail, TopicDetail } from '../../../api.ts';
import { FormDialog } from '../../components/form-dialog.tsx';
import { bindInput, useAction, useDialog } from '../../components/hooks.ts';
import { TablePanel } from '../../components/table.tsx';
import { pathTo } from '../../route.ts';
import { deniedReason, request, topicChangeDisabledReason } from '../../server.ts';
import { ParsedValueHint, parseConfigInput } from './config-input.tsx';

/** The configs that people need most; the server sends them first. */
const INITIAL_CONFIGS = 8;

/** The configs of a topic with their documentation. Clicking one opens its edit dialog. */
export function Configs({ topic }: { readonly topic: TopicDetail }): JSX.Element {
  const dialog = useDialog();
  const disabledReason = topicChangeDisabledReason(topic.hasController) ?? deniedReason(topic, 'AlterConfigs');
  const setCount = topic.configs.filter(({ isSet }) => isSet).length;
  const config = topic.configs.find(({ name }) => name === dialog.name);
  if (topic.configs.length === 0)
    return <p class="faint">Configs are hidden: no DescribeConfigs permission on this topic.</p>;
  return (
    <TablePanel
      title="Configuration"
      columns={['Config', 'Value', ['Description', 'wide']]}
      items={topic.configs}
      initialRows={[INITIAL_CONFIGS + setCount, 'configs']}
      row={(entry) => (
        <tr key={entry.name}>
          <td>
            {disabledReason === undefined ? (
              <button type="button" class="plain" title="Edit" onClick={dialog.opener(entry.name)}>
                {entry.name}
              </button>
            ) : (
              <span title={disabledReason}>{entry.name}</span>
            )}
          </td>
          <td>
            {entry.isSet ? <strong>{entry.value}</strong> : entry.value}{' '}
            <span class="faint">
              {entry.readable}
              {entry.isSet && ` (default: ${entry.defaultValue ?? 'none'})`}
            </span>
          </td>
          <td class="faint wide">{entry.documentation}</td>
        </tr>
      )}
    >
      {config !== undefined && <ConfigDialog config={config} topic={topic.name} onClose={dialog.close} />}
    </TablePanel>
  );
}

function ConfigDialog(props: {
  readonly config: TopicConfigDetail;
  readonly topic: string;
  readonly onClose: () => void;
}): JSX.Element {
  const { config, topic, onClose } = props;
  const { name, value, defaultValue, isSet, documentation } = config;
  const { run, errorMessage } = useAction();
  const typed = useSignal(value ?? '');
  const change = (next: string | null): Promise<void> =>
    request('PUT', `/_${pathTo('topics', topic)}/configs`, { [name]: next });
  return (
    <FormDialog
      title={name}
      action="Save"
      onClose={onClose}
      onSubmit={async () => change(parseConfigInput(name, typed.value))}
    >
      <p class="faint">{documentation}</p>
      <label>
        Value
        <input name="value" value={typed.value} autocomplete="off" spellcheck={false} onInput={bindInput(typed)} />
      </label>
      <ParsedValueHint name={name} text={typed.value} />
      {isSet && (
        <p>
          <button type="button" onClick={() => run(() => change(null).then(onClose))}>
            Reset to default ({defaultValue ?? 'none'})
          </button>
        </p>
      )}
      {errorMessage !== '' && <p class="problem">{errorMessage}</p>}
    </FormDialog>
  );
}
