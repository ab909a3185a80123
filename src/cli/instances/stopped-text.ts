import { hintText, type Message } from '../../common/base/text/hint.ts';
import { instanceLabel, isEphemeral, kindAndName, type LocalInstance } from '../../instances/instance.ts';
import type { CommandContext } from '../framework/context.ts';

/** @param instance as it was before the stop */
export function stoppedText(instance: LocalInstance, io: CommandContext): Message {
  const { isRunning, nodes, startCommand } = instance;
  const title = io.terminal.stdout ? instanceLabel(instance) : kindAndName(instance);
  const hasOptions = nodes.every(({ cluster, lastStart }) => cluster ?? lastStart);
  const restartHint = hasOptions
    ? hintText`To start it again: [[${startCommand}]]`
    : 'To start it again, repeat its command line.';
  const next = isEphemeral(instance) ? 'It was ephemeral, so its data is gone.' : restartHint;
  return isRunning ? hintText`Stopped ${title}. ${next}` : `Already stopped: ${title}.`;
}
