/**
 * The length at which pending text is flushed to a Buffer. Long concatenated strings are expensive for the garbage
 * collector.
 */
const MAX_TEXT_LENGTH = 8192;

/** The metrics of one name. */
export class MetricFamily {
  readonly #name: string;
  readonly #chunks: Buffer[] = [];
  #text: string;

  constructor(name: string, type: string, help: string) {
    this.#name = name;
    this.#text = `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
  }

  /** Adds a series with up to six decimals. `labels` comes from {@link labelsOf}; the suffix is `_sum` or `_count` in a summary. */
  add(value: number, labels = '', suffix = ''): void {
    this.#text += `${this.#name}${suffix}${labels} ${Number.isInteger(value) ? value : Number(value.toFixed(6))}\n`;
    if (this.#text.length > MAX_TEXT_LENGTH) this.#flush();
  }

  #flush(): void {
    this.#chunks.push(Buffer.from(this.#text));
    this.#text = '';
  }

  get chunks(): readonly Buffer[] {
    this.#flush();
    return this.#chunks;
  }
}

/** Writes metrics in Prometheus' text format, version 0.0.4. */
export class Exposition {
  readonly #families: MetricFamily[] = [];

  gauge(name: string, help: string): MetricFamily {
    return this.#family(name, 'gauge', help);
  }

  counter(name: string, help: string): MetricFamily {
    return this.#family(name, 'counter', help);
  }

  /** Quantiles of recent values, with the number and the sum of all values. */
  summary(name: string, help: string): MetricFamily {
    return this.#family(name, 'summary', help);
  }

  #family(name: string, type: string, help: string): MetricFamily {
    const family = new MetricFamily(name, type, help);
    this.#families.push(family);
    return family;
  }

  get content(): Buffer {
    return Buffer.concat(this.#families.flatMap(({ chunks }) => chunks));
  }
}

export function escapeLabel(value: string): string {
  return value.replaceAll(/[\\"\n]/g, (character) => ESCAPED[character] ?? '');
}

const ESCAPED: Readonly<Record<string, string>> = { '\\': '\\\\', '"': '\\"', '\n': '\\n' };

/** The labels of a series: `{topic="orders",partition="0"}`. */
export function labelsOf(labels: Readonly<Record<string, string | number>>): string {
  const parts = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(String(value))}"`);
  return `{${parts.join(',')}}`;
}
