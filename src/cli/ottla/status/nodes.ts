/** The parts of `ottla status` that need more than the instance registry. */
import type { LocalInstance } from '../../../instances/instance.ts';
import { type CommandContext, createContext, NULL_OUTPUT } from '../../framework/context.ts';
import { localNodeRows } from '../../instances/node-rows.ts';
import { type NodeRow, nodeTable } from '../../terminal/node-table.ts';
import { listBrokers } from '../admin/brokers.ts';
import { withSession } from '../admin/session.ts';

/** The status waits for no election and no frozen broker. It leaves out what it does not learn in this time. */
const TIMEOUT_MS = 700;

function brokerRows({ name }: LocalInstance, io: CommandContext): Promise<readonly NodeRow[]> {
  const quiet = createContext(io, io.commands, {
    stderr: NULL_OUTPUT,
    terminal: { stdin: false, stdout: false, stderr: false },
  });
  const commandProperty = { 'request.timeout.ms': `${TIMEOUT_MS}`, 'default.api.timeout.ms': `${TIMEOUT_MS}` };
  quiet.target.options = { profile: name, commandProperty };
  return withSession([], {}, quiet, listBrokers).then(
    ({ rows }) => rows,
    () => [],
  );
}

export async function nodesView(instance: LocalInstance, io: CommandContext): Promise<string> {
  const rows = await localNodeRows(instance, () => brokerRows(instance, io), io, TIMEOUT_MS);
  return `\n${await nodeTable(rows, io.columns)}`;
}
