/** Formats a table like kafka-metadata-quorum and kafka-transactions: padded cells, each followed by a tab. */
export function paddedTable(headers: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = headers.map((header, i) => Math.max(header.length, ...rows.map((row) => (row[i] ?? '').length)));
  const line = (cells: readonly string[]) => `${cells.map((cell, i) => `${cell.padEnd(widths[i] ?? 0)}\t`).join('')}\n`;
  return [headers, ...rows].map(line).join('');
}

/** Formats the metrics of a client like `--print-metrics` of the perf tests. */
export function metricsTable(group: string, clientId: string, metrics: Readonly<Record<string, number>>): string {
  const rows = Object.entries(metrics).map(([name, value]) => ({
    name: `${group}:${name}:{client-id=${clientId}}`,
    value,
  }));
  const width = Math.max(...rows.map(({ name }) => name.length));
  const lines = rows.map(({ name, value }) => `${name.padEnd(width)} : ${value.toFixed(3)}\n`);
  return `\n${'Metric Name'.padEnd(width)}   Value\n${lines.join('')}`;
}
