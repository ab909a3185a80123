import { BufferPool } from '../../../base/buffer-pool.ts';
import type { ToolOutput } from '../tool.ts';
import { OutputBuffer } from './output-buffer.ts';

/** For a group that commits what was printed: records that are committed but never read would be lost. */
const COMMITTED_CHUNK_BYTES = 64 * 1024;

/** Prints records to a reader that may be slower than the tool. */
export class PacedOutput {
  readonly buffer: OutputBuffer;
  readonly #stdout: ToolOutput;
  /** True when no more records may be printed until {@link catchUp} has resolved. */
  isAhead = false;

  /** @param commits true when a group commits the printed records; the reader must then take each chunk before the next */
  constructor(stdout: ToolOutput, commits: boolean) {
    this.#stdout = stdout;
    const pool = new BufferPool();
    const print = (chunk: Buffer): void => {
      stdout.write(chunk, () => pool.giveBack(chunk));
      this.isAhead = commits || stdout.needsDrain;
    };
    this.buffer = new OutputBuffer(print, commits ? COMMITTED_CHUNK_BYTES : undefined, pool.take);
  }

  /**
   * Waits until the reader has taken what was printed, if it is slower.
   * @param onTaken is called then, unless the reader is gone
   */
  async catchUp(onTaken: () => void): Promise<void> {
    if (this.isAhead) await this.#stdout.drained();
    this.isAhead = false;
    if (!this.#stdout.closed) onTaken();
  }
}
