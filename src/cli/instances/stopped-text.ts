import { hintText, type Message } from '../../common/base/text/hint.ts';
import { instanceLabel, isEphemeral, type LocalInstance } from '../../instances/instance.ts';

/** @param instance as it was before the stop */
export function stoppedText(instance: LocalInstance): Message {
  const { isRunning, nodes, startCommand } = instance;
  const title = instanceLabel(instance);
  const hasOptions = nodes.every(({ cluster, lastStart }) => cluster ?? lastStart);
  const restartHint = hasOptions
    ? hintText`To start it again: [[${startCommand}]]`
    : 'To start it again, repeat its command line.';
  const next = isEphemeral(instance) ? 'It was ephemeral, so its data is gone.' : restartHint;
  return isRunning ? hintText`Stopped ${title}. ${next}` : `Already stopped: ${title}.`;
}
