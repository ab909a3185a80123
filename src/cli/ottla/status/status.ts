import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import type { InstanceStatus } from '../../../instances/lifecycle/status.ts';
import { statusOf } from '../../../instances/lifecycle/status.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { CommandResult } from '../../framework/render.ts';
import { chooseInstanceToInspect } from '../../instances/choose-instance.ts';
import { plainTable } from '../../terminal/table-width.ts';

/** The exit code of `systemctl status` and of init scripts for a service that does not run. */
const STOPPED_EXIT_CODE = 3;

function summaryLines(status: InstanceStatus): string[] {
  const { state, nodes, dataDirs, isMissing } = status;
  const running = nodes.filter((node) => node.state === 'running').length;
  const count = state === 'running' && running < nodes.length ? ` (${running} of ${nodes.length} nodes)` : '';
  const fields = {
    Name: status.name,
    Kind: status.kind,
    State: state + count,
    Address: status.bootstrapServers,
    'Web UI': state === 'stopped' ? null : status.url,
    'Cluster ID': status.clusterId,
    Credentials: status.commandConfig,
    Data: dataDirs.join(', ') + (isMissing ? ' (missing)' : ''),
  };
  return Object.entries(fields).flatMap(([label, value]) => (value ? `${`${label}:`.padEnd(13)}${value}` : []));
}

function pipedNodes({ kind, nodes }: InstanceStatus): string {
  if (nodes.length === 0) return '';
  const hasNames = kind !== 'broker' && nodes.some(({ name }) => name !== null);
  const head = ['NODE', ...(hasNames ? ['NAME'] : []), 'ROLES', 'STATE', 'ADDRESS', 'PID'];
  const rows = nodes.map(({ id, name, roles, state, address, pid }) =>
    [id, ...(hasNames ? [name] : []), roles.join(','), state, address, pid].map((cell) =>
      safeLine(String(cell ?? '-')),
    ),
  );
  return `\n${plainTable([head, ...rows])}`;
}

export async function status(names: readonly string[], io: CommandContext): Promise<CommandResult<InstanceStatus>> {
  const instance = await chooseInstanceToInspect(names, io);
  const json = statusOf(instance);
  return {
    json,
    text: summaryLines(json),
    view: async () =>
      io.terminal.stdout && json.nodes.length > 0
        ? (await import('./nodes.ts')).nodesView(instance, io)
        : pipedNodes(json),
    async notes() {
      if (json.state === 'stopped') return hintText`\nTo start it: [[${instance.startCommand}]]\n`;
      return json.nodes.every(({ state }) => state === 'running')
        ? ''
        : (await import('../../instances/node-rows.ts')).recoveryHint(instance, io);
    },
    exitCode: json.state === 'stopped' ? STOPPED_EXIT_CODE : 0,
  };
}
