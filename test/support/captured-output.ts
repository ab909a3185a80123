import type { ToolOutput } from '../../src/cli/framework/context.ts';

/** Collects the output of a tool. */
export class CapturedOutput implements ToolOutput {
  readonly chunks: Buffer[] = [];
  needsDrain = false;
  closed = false;

  write(data: string | Uint8Array): void {
    this.chunks.push(Buffer.from(data));
  }

  drained(): Promise<void> {
    this.needsDrain = false;
    return Promise.resolve();
  }

  get text(): string {
    return Buffer.concat(this.chunks).toString();
  }
}
