/** A streamed call result of the form `{ NAME: [...] }`. Its items arrive in non-empty chunks. */
export class StreamedList {
  /** The complete result, when it has at most one chunk. */
  readonly buffered: object | undefined;
  readonly #name: string;
  readonly #chunks: AsyncIterable<readonly object[]>;

  private constructor(name: string, chunks: AsyncIterable<readonly object[]>, buffered: object | undefined) {
    this.#name = name;
    this.#chunks = chunks;
    this.buffered = buffered;
  }

  /** Reads the first chunks eagerly, so that an early failure is an ordinary error response. */
  static async open<T>(
    name: string,
    chunks: AsyncGenerator<T[], void>,
    toJson: (item: T) => object,
  ): Promise<StreamedList> {
    const first: object[][] = [];
    while (first.length < 2) {
      const { done, value } = await chunks.next();
      if (done) break;
      first.push(value.map(toJson));
    }
    async function* all(): AsyncGenerator<object[]> {
      try {
        while (first.length > 0) yield first.shift() ?? [];
        for await (const chunk of chunks) yield chunk.map(toJson);
      } finally {
        await chunks.return();
      }
    }
    return new StreamedList(name, all(), first.length < 2 ? { [name]: first[0] ?? [] } : undefined);
  }

  /**
   * Concatenated, the chunks equal the output of `JSON.stringify` with this indentation. The array is closed only after
   * its last item.
   */
  async *jsonChunks(indentation = ''): AsyncGenerator<string> {
    const textOf = (items: readonly object[]): string => JSON.stringify({ [this.#name]: items }, null, indentation);
    const end = indentation === '' ? ']}' : `\n${indentation}]\n}`;
    const startLength = textOf([]).lastIndexOf('[') + 1;
    let isFirst = true;
    for await (const chunk of this.#chunks) {
      const text = textOf(chunk);
      yield isFirst ? text.slice(0, -end.length) : `,${text.slice(startLength, -end.length)}`;
      isFirst = false;
    }
    yield isFirst ? textOf([]) : end;
  }
}
