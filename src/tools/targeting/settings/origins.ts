/** Reports the origins of the settings that made a tool fail. */
import { originsText } from '../../../base/setting-origins.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { mergeLayers } from '../../../security/client-settings/merging.ts';
import { PARTS, type Setting } from '../../../security/client-settings/spellings.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printOnce } from '../../framework/warnings.ts';
import { logLine } from '../../kafka/java/log-line.ts';
import type { Target } from '../target.ts';

function originOf({ layer, givenName }: Setting, { env }: CommandContext): string {
  if (layer.origin === '-X') return layer.options?.get(givenName) ?? '-X (--command-property)';
  return layer.origin === env['OTTLA_COMMAND_CONFIG'] ? `${layer.origin} (OTTLA_COMMAND_CONFIG)` : layer.origin;
}

/** An address in `--bootstrap-server` needs no explanation. */
function addressOrigin({ origin, source, isNamed }: Target): string | undefined {
  if (!isNamed || origin === '--bootstrap-server') return undefined;
  return source === `from ${origin}` && origin !== '-X' ? `the variable ${origin}` : source.replace(/^from /, '');
}

/** Prints one line on stderr. A script that calls a Kafka tool gets a log line, so that Kafka's own output stays as it is. */
export function printOrigins(names: readonly string[], io: CommandContext): void {
  const target = io.target.resolved;
  const settings = [...mergeLayers(target?.layers ?? []).settings.values()];
  const origins = names.flatMap((name): [string, string][] => {
    const isAddress = name === 'bootstrap.servers';
    const known = isAddress ? target && addressOrigin(target) : io.target.origins.get(name);
    if (known !== undefined) return [[name, known]];
    const given = isAddress ? [] : settings.filter((setting) => [setting.name, PARTS.get(setting.name)].includes(name));
    return given.map((setting) => [setting.givenName, originOf(setting, io)]);
  });
  if (origins.length === 0) return;
  const text = safeLine(originsText(origins));
  if (io.terminal.stderr || io.calledAs.startsWith('ottla')) printOnce(io, `ottla: ${text}`);
  else logLine(io, 'WARN', text, 'ottla');
}
