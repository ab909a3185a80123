import { Readable } from 'node:stream';
import { MAX_BUFFER_BYTES } from '../../../local/compose/container/container-files.ts';
import type { ProcessIo } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';

/** The stdin of a script. It stays closed until the script itself reads it, so that tools can inherit it. */
export class ScriptInput {
  readonly #io: Pick<ProcessIo, 'stdin'>;
  #chunks: AsyncIterator<Buffer> | undefined;
  #unread: Buffer = Buffer.alloc(0);

  constructor(io: Pick<ProcessIo, 'stdin'>) {
    this.#io = io;
  }

  async read(extent: 'line' | 'all'): Promise<Buffer> {
    const parts: Buffer[] = [];
    let size = 0;
    for await (const chunk of this.#remaining()) {
      const end = extent === 'line' ? chunk.indexOf('\n') + 1 : 0;
      if (end > 0) {
        this.#unread = chunk.subarray(end);
        return Buffer.concat([...parts, chunk.subarray(0, end)]);
      }
      parts.push(chunk);
      size += chunk.length;
      if (size > MAX_BUFFER_BYTES)
        throw new CommandError(
          'FAILED',
          `stdin exceeds ${MAX_BUFFER_BYTES >> 20} MiB; only a Kafka tool can read more`,
        );
    }
    return Buffer.concat(parts);
  }

  /** What the script has left for a tool; undefined when it has read nothing. */
  rest(): Readable | undefined {
    return this.#chunks && Readable.from(this.#remaining());
  }

  close(): void {
    if (this.#chunks !== undefined) this.#io.stdin.destroy();
  }

  async *#remaining(): AsyncGenerator<Buffer> {
    this.#chunks ??= this.#io.stdin[Symbol.asyncIterator]();
    const unread = this.#unread;
    this.#unread = Buffer.alloc(0);
    yield unread;
    for (let next = await this.#chunks.next(); !next.done; next = await this.#chunks.next())
      yield Buffer.from(next.value);
  }
}
