/**
 * Collects problems, each kind only once, with the requests that may have caused them. Each request is described, and its
 * frame is saved.
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { GeneratedRequest } from './generator.ts';

export class Findings {
  readonly #byKind = new Map<string, string>();
  readonly #onFinding: (finding: string) => void;
  #frameDirectory: string | undefined;
  #savedFrames = 0;

  constructor(onFinding: (finding: string) => void) {
    this.#onFinding = onFinding;
  }

  get all(): string[] {
    return [...this.#byKind.values()];
  }

  add(what: string, requests: Iterable<GeneratedRequest>): void {
    // Numbers and names do not matter for the kind of a problem.
    const kind = what.replaceAll(/\d+|'.*'|".*"/g, '').slice(0, 120);
    if (this.#byKind.has(kind)) return;
    const lines = [shorten(what, 1000)];
    for (const request of requests) lines.push(describe(request), `    ${this.#saveFrame(request)}`);
    const finding = lines.join('\n');
    this.#byKind.set(kind, finding);
    this.#onFinding(finding);
  }

  /** Saves the frame in hex, so that people can send it again: `xxd -r -p FILE | nc HOST PORT`. */
  #saveFrame({ frame }: GeneratedRequest): string {
    this.#frameDirectory ??= mkdtempSync(join(tmpdir(), 'ottla-frames-'));
    const path = join(this.#frameDirectory, `${++this.#savedFrames}.hex`);
    writeFileSync(path, frame.toString('hex'));
    return path;
  }
}

function describe({ schema, version, changed, body }: GeneratedRequest): string {
  const text = JSON.stringify(body, (_, value) => {
    if (typeof value === 'string') return shorten(value, 60);
    return Array.isArray(value) && value.length > 5 ? [...value.slice(0, 3), `… (${value.length})`] : value;
  });
  return `  ${schema.name} v${version}, changed: ${changed.join(', ') || 'nothing'}: ${shorten(text, 600)}`;
}

function shorten(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length)}… (${text.length})`;
}
