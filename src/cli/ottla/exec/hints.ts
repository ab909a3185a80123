import { hintText, type Message } from '../../../common/base/text/hint.ts';

export const COMPOSE_EXEC_HINT = hintText`ottla exec runs a command with a temporary broker. In place of docker exec, use: [[ottla compose exec SERVICE sh]]`;

/** The hint for a command that does not exist. Before a shell or a Kafka tool, `file` is probably a container's name. */
export function notFoundHint(file: string, [next = '']: readonly string[]): Message | undefined {
  if (/[\s=|&;]/.test(file)) return 'No shell reads the command, so pass each word as an argument.';
  return /(?:^|\/)(?:(?:ba)?sh$|kafka-)/.test(next) ? COMPOSE_EXEC_HINT : undefined;
}
