import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { profileNames, savedProfile } from '../../../instances/profile-directory.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { displayWidth } from '../../framework/display-width.ts';
import { messageText } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { terminalTable } from '../../terminal/terminal.ts';
import { profileSummary, warnOfEnvOverride } from './profiles.ts';

const COLUMNS = ['Name', 'Brokers', 'Security', 'Access', 'Schema registry'];
const NO_PROFILES = hintText`There are no profiles. To create one: [[ottla profile add NAME -b HOST:PORT]]\n`;

/** Formats a profile with one line per value, for a terminal too narrow for the table. */
function sectionOf([, ...titles]: readonly string[], [name = '', ...values]: readonly string[]): string {
  const width = Math.max(...titles.map(({ length }) => length));
  const lines = titles.flatMap((title, at) => (values[at] === '-' ? [] : `  ${title.padEnd(width)}  ${values[at]}`));
  return [name, ...lines].map((line) => `${safeLine(line)}\n`).join('');
}

export const list = defineCommand({
  name: 'list',
  aliases: ['ls'],
  summary: 'List profiles, without their secrets',
  examples: { 'ottla profile list': 'List all profiles' },
  json: 'document',
  async run(_args, _options, io) {
    const profiles = profileNames(io.env).map((name) => profileSummary(name, io));
    const current = savedProfile(io.env) ?? null;
    if (io.output === 'json') return { json: { profiles, current } };
    if (current !== null) await warnOfEnvOverride(io);
    for (const { problem } of profiles) if (problem !== null) warn(io, safeLine(problem));
    const hasTunnels = profiles.some(({ connectTo }) => connectTo?.length);
    const rows = profiles.map((profile) => [
      profile.name,
      profile.bootstrapServers ?? '-',
      [profile.securityProtocol ?? '-', profile.saslMechanism ?? []].flat().join(' '),
      profile.readOnly === true ? 'read-only' : profile.readOnly === null ? '-' : 'read, write',
      profile.schemaRegistryUrl ?? '-',
      ...(hasTunnels ? [profile.connectTo?.join(', ') || '-'] : []),
    ]);
    const titles = hasTunnels ? [...COLUMNS, 'Tunnels'] : COLUMNS;
    const wide = await terminalTable(titles, rows, io.terminal.stdout ? Infinity : undefined);
    const fits = !io.terminal.stdout || wide.split('\n').every((line) => displayWidth(line) <= io.columns);
    const table = fits ? wide : rows.map((row) => sectionOf(titles, row)).join('\n');
    const inUse =
      current === null ? '' : hintText`In use: ${safeLine(current)}. To use none: [[ottla profile use --none]]\n`;
    return { view: () => (rows.length > 0 ? table + messageText(io, inUse) : messageText(io, inUse || NO_PROFILES)) };
  },
});
