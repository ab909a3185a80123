import { sep } from 'node:path';
import { nodeFileSystem } from '../../../base/system/files/file-system.ts';
import { DATA_DIR_FILES, ownFilesSizeBytes } from '../../../base/system/files/safe-removal.ts';
import { homeFolder } from '../../../base/system/files/user-folders.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { sizeText } from '../../../base/text/sizes.ts';
import { NONE_TEXT } from '../../shared/local-nodes/choose-instance.ts';
import type { LocalInstance } from '../../shared/local-nodes/instances.ts';
import { keepInstances } from '../../shared/local-nodes/kept-instances.ts';
import { plainTable, type TableColumn } from '../../shared/terminal/table-width.ts';
import { writeTable } from '../../shared/terminal/terminal.ts';
import type { ToolIo } from '../../shared/tool.ts';

const HEAD = ['NAME', 'KIND', 'STATE', 'ADDRESS', 'PAGE', 'SIZE', 'DATA'];

/** The addresses for the user's programs. A protected compose project has further ones for ottla's tools. */
function addressesOf({ kind, bootstrapServers, clusters }: LocalInstance): string[] {
  if (kind === 'broker') return bootstrapServers === undefined ? [] : [bootstrapServers];
  const nodes = clusters.flatMap(({ spec }) => spec?.nodes ?? []);
  return nodes.flatMap(({ host, port }) => (port === undefined ? [] : `${host}:${port}`));
}

function rowOf(instance: LocalInstance) {
  const { name, kind, isRunning, node, clusters, dataDirs } = instance;
  const isBroker = kind === 'broker';
  const count = (of: (cluster: LocalInstance['clusters'][number]) => number): number =>
    clusters.reduce((sum, cluster) => sum + of(cluster), 0);
  const sizes = isBroker ? dataDirs.map((folder) => ownFilesSizeBytes(nodeFileSystem, folder, DATA_DIR_FILES)) : [];
  return {
    name,
    kind,
    state: !isRunning ? 'stopped' : node?.isStarting ? 'starting' : 'running',
    nodes: isBroker ? 1 : count(({ layout, spec }) => (spec?.nodes ?? layout.nodeIds()).length),
    running: isBroker ? Number(isRunning) : count(({ runningIds }) => runningIds.length),
    pid: (isRunning && node?.pid) || null,
    clusterId: instance.clusterId ?? null,
    bootstrapServers: addressesOf(instance).join(',') || null,
    url: instance.url ?? null,
    commandConfig: instance.commandConfig ?? null,
    dataDir: dataDirs[0] ?? null,
    dataDirs,
    sizeBytes: sizes.reduce(
      (sum, sizeBytes) => sum + sizeBytes,
      count(({ layout }) => layout.sizeBytes()),
    ),
    startCommand: node?.isEphemeral ? null : instance.startCommand,
  };
}

function cellsOf(row: ReturnType<typeof rowOf>): string[] {
  const { name, kind, state, running, nodes, bootstrapServers, url, sizeBytes, dataDirs } = row;
  const stateText = running > 0 && running < nodes ? `${running}/${nodes} running` : state;
  const page = (running > 0 && url) || '-';
  return [name, kind, stateText, bootstrapServers ?? '-', page, sizeText(sizeBytes), dataDirs.join(',') || '-'].map(
    safeLine,
  );
}

/** Nothing is cut, because every cell is there to be pasted. In a narrow window the folders get a table of their own. */
async function printAtTerminal(rows: readonly string[][], io: ToolIo): Promise<void> {
  const home = `${homeFolder(io.env)}${sep}`;
  const cells = rows.map(([name = '', kind = '', state = '', addresses = '', page = '', size = '', folder = '']) => {
    const [first = '', ...others] = addresses.split(',');
    const address = others.length === 0 ? first : `${first} +${others.length}`;
    return [
      name,
      kind,
      state,
      address,
      page,
      size,
      folder.startsWith(home) ? `~${sep}${folder.slice(home.length)}` : folder,
    ];
  });
  const print = (columns: readonly number[]): Promise<void> => {
    const pick = <T>(all: readonly T[]): T[] => all.filter((_, i) => columns.includes(i));
    const head = HEAD.map((title): TableColumn => (title === 'KIND' ? { title, leaveOut: 1 } : { title }));
    return writeTable(io, pick(head), cells.map(pick));
  };
  const lines = plainTable([HEAD, ...cells]).split('\n');
  if (lines.every(({ length }) => length < io.columns)) return print(HEAD.map((_, i) => i));
  await print([0, 1, 2, 3, 4]);
  io.stdout.write('\n');
  await print([0, 5, 6]);
}

export async function list(output: 'text' | 'json', io: ToolIo): Promise<number> {
  const rows = keepInstances(io.env).map(rowOf);
  if (output === 'json') io.stdout.write(`${JSON.stringify(rows)}\n`);
  else if (rows.length === 0) io.stdout.write(`${NONE_TEXT}\n`);
  else if (io.terminal.stdout) await printAtTerminal(rows.map(cellsOf), io);
  else io.stdout.write(plainTable([HEAD, ...rows.map(cellsOf)]));
  return 0;
}
