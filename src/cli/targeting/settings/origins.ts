/** Reports the origins of the settings that made a tool fail. */
import { originsText } from '../../../common/base/setting-origins.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { NON_KAFKA_SETTINGS, type Setting } from '../../../common/security/client-settings/aliases.ts';
import { mergeLayers } from '../../../common/security/client-settings/merging.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { Target } from '../../framework/target-state.ts';
import { printOnce } from '../../framework/warnings.ts';
import { logLine } from '../../java/log-line.ts';

function originOf({ layer, originalName }: Setting, { env }: CommandContext): string {
  if (layer.origin === '-X') return layer.options?.get(originalName) ?? '-X (--command-property)';
  return layer.origin === env['OTTLA_COMMAND_CONFIG'] ? `${layer.origin} (OTTLA_COMMAND_CONFIG)` : layer.origin;
}

/** An address in `--bootstrap-server` needs no explanation. */
function addressOrigin({ origin, source, isExplicit }: Target): string | undefined {
  if (!isExplicit || origin === '--bootstrap-server') return undefined;
  return source === `from ${origin}` && origin !== '-X' ? `the variable ${origin}` : source.replace(/^from /, '');
}

/** Prints one line on stderr. A script that calls a Kafka tool gets a log line, so that Kafka's own output stays as it is. */
export function printOrigins(names: readonly string[], io: CommandContext): void {
  const target = io.target.resolved;
  const settings = [...mergeLayers(target?.layers ?? []).settings.values()];
  const origins = names.flatMap((name): [string, string][] => {
    const isAddress = name === 'bootstrap.servers';
    const knownOrigin = isAddress ? target && addressOrigin(target) : io.target.origins.get(name);
    if (knownOrigin !== undefined) return [[name, knownOrigin]];
    const matching = isAddress
      ? []
      : settings.filter((setting) => [setting.name, NON_KAFKA_SETTINGS.get(setting.name)].includes(name));
    return matching.map((setting) => [setting.originalName, originOf(setting, io)]);
  });
  if (origins.length === 0) return;
  const text = safeLine(originsText(origins));
  if (io.terminal.stderr || io.calledAs.startsWith('ottla')) printOnce(io, `ottla: ${text}`);
  else logLine(io, 'WARN', text, 'ottla');
}
