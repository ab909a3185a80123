import type { QuotaFacts } from '../facts.ts';
import { commandLine, type Terminal } from '../words.ts';

/** The command that makes a quota ten times as large. */
export function raiseQuotaCommand(terminal: Terminal, { key, entity, limit }: QuotaFacts): string {
  const parts = [
    ['users', entity.user],
    ['clients', entity.clientId],
    ['ips', entity.ip],
  ] as const;
  const options = parts.flatMap(([type, name]) => {
    if (name === undefined) return [];
    return ['--entity-type', type, ...(name === null ? ['--entity-default'] : ['--entity-name', name])];
  });
  const raised = Number((limit * 10).toPrecision(15));
  return commandLine(terminal, 'configs', '--alter', ...options, '--add-config', `${key}=${raised}`);
}
