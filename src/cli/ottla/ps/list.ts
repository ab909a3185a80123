import { sep } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { packageVersion } from '../../../common/base/package-version.ts';
import { DATA_DIR_FILES, diskUsageBytes } from '../../../common/base/system/files/safe-removal.ts';
import { homeDirectory } from '../../../common/base/system/files/user-directories.ts';
import { shortList } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message, safeMessage } from '../../../common/base/text/hint.ts';
import { sizeText } from '../../../common/base/text/sizes.ts';
import { hasDied } from '../../../instances/down-clusters.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { clustersOf, isAlive, isEphemeral, isStaleInstance, withNamedNodes } from '../../../instances/instance.ts';
import { corruptRecordWarnings } from '../../../instances/instance-names.ts';
import { statusOf } from '../../../instances/lifecycle/status.ts';
import { selectedProfile } from '../../../instances/profile-directory.ts';
import { isAbandoned, syncInstances } from '../../../instances/registry.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { CommandResult } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { targetInstances } from '../../targeting/target-instances.ts';
import { plainTable, type TableColumn } from '../../terminal/table-width.ts';
import { terminalTable } from '../../terminal/terminal.ts';

/** Addresses must stay copyable, so a narrow terminal drops columns instead of truncating them. */
const COLUMNS: readonly TableColumn[] = [
  { title: 'NAME' },
  { title: 'KIND', dropOrder: 3 },
  { title: 'STATE' },
  { title: 'ADDRESS' },
  { title: 'UI', dropOrder: 2 },
  { title: 'SIZE' },
  { title: 'DATA', dropOrder: 1, shorten: 'middle' },
];

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

const compareVersions = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });

function rowOf(instance: LocalInstance, selected: string | undefined) {
  const { name, kind, state, nodes, clusterId, bootstrapServers, url, commandConfig, dataDirs, isMissing } =
    statusOf(instance);
  const alive = instance.nodes.filter(isAlive);
  // The oldest version. It is empty for releases before 0.6.0, which recorded none.
  const [version] = alive.flatMap(({ entry }) => (entry ? (entry.version ?? '') : [])).sort(compareVersions);
  const usedDirs = instance.nodes.flatMap((node) => (node.isMissing || node.cluster ? [] : node.dataDirs));
  return {
    name,
    kind,
    state: isStaleInstance(instance) ? 'missing' : state,
    nodes: nodes.length,
    running: alive.length,
    paused: nodes.filter((node) => node.state === 'paused').length,
    pid: (kind === 'broker' && nodes[0]?.pid) || null,
    clusterId,
    bootstrapServers,
    url,
    commandConfig,
    dataDir: dataDirs[0] ?? null,
    dataDirs,
    sizeBytes:
      sum(usedDirs.map((directory) => diskUsageBytes(directory, DATA_DIR_FILES))) +
      sum(clustersOf(instance).map(({ layout }) => layout.sizeBytes())),
    startCommand: isEphemeral(instance) ? null : instance.startCommand,
    isMissing,
    isSelected: withNamedNodes([instance]).some((each) => each.name === selected),
    version: version || null,
    isOlderVersion: version !== undefined && compareVersions(version, packageVersion()) < 0,
  };
}

type Row = ReturnType<typeof rowOf>;

function cellsOf(row: Row): string[] {
  const { name, kind, state, running, paused, nodes, bootstrapServers, url, sizeBytes, dataDirs } = row;
  const count = paused || running;
  const stateText = count > 0 && count < nodes ? `${count}/${nodes} ${paused ? 'paused' : 'running'}` : state;
  const ui = (running > 0 && url) || '-';
  return [name, kind, stateText, bootstrapServers ?? '-', ui, sizeText(sizeBytes), dataDirs.join(',') || '-'].map(
    safeLine,
  );
}

function tableAtTerminal(rows: readonly Row[], targets: readonly string[], io: CommandContext): Promise<string> {
  const home = `${homeDirectory(io.env)}${sep}`;
  const cells = rows.map((row) => {
    const [name = '', kind = '', state = '', addresses = '', ui = '', size = '', path = ''] = cellsOf(row);
    const [first = '', ...others] = addresses.split(',');
    const address = others.length === 0 ? first : `${first} +${others.length}`;
    const data = path.startsWith(home) ? `~${sep}${path.slice(home.length)}` : path;
    return [targets.includes(row.name) ? `${name} *` : name, kind, state, address, ui, size, data];
  });
  return terminalTable(COLUMNS, cells, io.columns);
}

function targetNotice(rows: readonly Row[], targets: readonly string[]): string[] {
  const target = rows.find(({ name }) => targets.includes(name));
  return target ? [`* ${target.isSelected ? 'Selected' : 'Default target'}: commands without an address use it.`] : [];
}

function versionNotice({ name, version, startCommand, isOlderVersion }: Row): Message[] {
  const hint = startCommand === null ? 'Start it again to upgrade.' : hintText`To upgrade: [[ottla restart ${name}]]`;
  return isOlderVersion
    ? [hintText`${name} runs an older version of ottla (${version ?? 'before 0.6.0'}). ${hint}`]
    : [];
}

const deathNotice = ({ name }: LocalInstance): Message =>
  hintText`${name} has died. For its log: [[ottla logs ${name}]]`;

/** One notice for all instances whose data is gone. */
function missingNotice(rows: readonly Row[]): Message[] {
  const missing = rows.filter(({ isMissing }) => isMissing);
  const names = missing.map(({ name }) => name);
  const place = missing.length === 1 ? ` from ${missing[0]?.dataDir}` : '';
  return names.length === 0
    ? []
    : [
        hintText`The data of ${names.join(', ')} is missing${place}. Restore it, or run: [[ottla purge ${names.join(' ')}]]`,
      ];
}

/** The line that stands for the abandoned instances on a terminal. */
function abandonedNotice(instances: readonly LocalInstance[]): Message[] {
  const names = shortList(
    instances.map(({ name }) => name),
    3,
  );
  return instances.length === 0 ? [] : [hintText`Missing data: ${names}. To remove: [[ottla purge --missing]]`];
}

export async function list(io: CommandContext): Promise<CommandResult<Row[]>> {
  const instances = syncInstances(io.env);
  for (const text of corruptRecordWarnings(io.env)) warn(io, text);
  if (instances.length === 0)
    return { json: [], text: hintText`No local instances. Start a broker with: [[ottla start]]` };
  const isView = io.terminal.stdout && io.output === 'text';
  const targets = isView ? (await targetInstances(instances, io)).map(({ name }) => name) : [];
  const abandoned = new Set(isView ? instances.filter((instance) => isAbandoned(instance, io.env)) : []);
  // A list must also work when the file of `profile use` cannot be read.
  const selected = attempt(() => selectedProfile(io.env));
  const rowsOf = (some: readonly LocalInstance[]): Row[] => some.map((instance) => rowOf(instance, selected));
  const json = rowsOf(instances.filter((instance) => !abandoned.has(instance)));
  // The target keeps its row, because commands fail for that reason.
  const rows = [...json, ...rowsOf([...abandoned].filter(({ name }) => targets.includes(name)))];
  const head = COLUMNS.map(({ title }) => title);
  const notes = [
    ...targetNotice(rows, targets),
    ...(isView ? instances.filter(hasDied).slice(0, 3).map(deathNotice) : []),
    ...json.flatMap(versionNotice),
    ...missingNotice(json),
    ...abandonedNotice([...abandoned]),
  ];
  return {
    json,
    view: () =>
      !isView ? plainTable([head, ...json.map(cellsOf)]) : rows.length > 0 ? tableAtTerminal(rows, targets, io) : '',
    notes: () => joinMessages(notes.map((line) => hintText`${safeMessage(line)}\n`)),
  };
}
