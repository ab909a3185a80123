/** Goal: a live view stays in its place and follows the size of the window. */
import { expect, test } from 'vitest';
import { LiveView } from '../../../src/cli/terminal/live-view.ts';
import { TestIo } from '../../support/tool-io.ts';

class Window extends TestIo {
  override readonly terminal = { stdin: true, stdout: true, stderr: true };
  override columns = 80;
  #onResize: (() => void) | undefined;

  override onResize(run: () => void): () => void {
    this.#onResize = run;
    return () => {
      this.#onResize = undefined;
    };
  }

  resize(columns: number): void {
    this.columns = columns;
    this.#onResize?.();
  }
}

const ESC = String.fromCharCode(27);

test('new text replaces the old one, and is drawn again when the window changes, until the view is closed', async () => {
  const window = new Window();
  const view = new LiveView(window);
  await view.show(async () => `${window.columns} columns\n`);
  // Each line is cleared first: after a line as wide as the window, the cursor stands on its last character.
  expect(window.stdout.text).toBe(`${ESC}[H${ESC}[K80 columns\n${ESC}[K${ESC}[J`);
  window.resize(60);
  await expect.poll(() => window.stdout.text).toContain(`${ESC}[H${ESC}[K60 columns`);
  view.close();
  expect(window.stdout.text).toMatch(/\n$/);
  const before = window.stdout.text;
  window.resize(70);
  await view.show(async () => 'late\n');
  expect(window.stdout.text).toBe(before);
});

test('through a pipe, the texts follow one another', async () => {
  const io = new TestIo();
  const view = new LiveView(io);
  await view.show(async () => 'a\n');
  await view.show(async () => 'b\n');
  expect(io.stdout.text).toBe('a\nb\n');
});
