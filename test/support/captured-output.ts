import type { ToolOutput } from '../../src/cli/framework/context.ts';
import type { Message } from '../../src/common/base/text/hint.ts';

/** Collects the output of a tool. */
export class CapturedOutput implements ToolOutput {
  readonly chunks: Buffer[] = [];
  needsDrain = false;
  closed = false;

  write(data: Message | Uint8Array): void {
    this.chunks.push(Buffer.from(data instanceof Uint8Array ? data : data.toString()));
  }

  drained(): Promise<void> {
    this.needsDrain = false;
    return Promise.resolve();
  }

  get text(): string {
    return Buffer.concat(this.chunks).toString();
  }
}
