/** A streamed call result of the form `{ NAME: [...] }`. Its items arrive in non-empty chunks. */
export class Listing {
  /** The complete result, when it has at most one chunk. */
  readonly whole: object | undefined;
  readonly #name: string;
  readonly #pieces: AsyncIterable<readonly object[]>;

  private constructor(name: string, pieces: AsyncIterable<readonly object[]>, whole: object | undefined) {
    this.#name = name;
    this.#pieces = pieces;
    this.whole = whole;
  }

  /** Reads the first chunks eagerly, so that an early failure is an ordinary error response. */
  static async open<T>(name: string, pieces: AsyncGenerator<T[], void>, toJson: (item: T) => object): Promise<Listing> {
    const first: object[][] = [];
    while (first.length < 2) {
      const { done, value } = await pieces.next();
      if (done) break;
      first.push(value.map(toJson));
    }
    async function* all(): AsyncGenerator<object[]> {
      try {
        while (first.length > 0) yield first.shift() ?? [];
        for await (const piece of pieces) yield piece.map(toJson);
      } finally {
        await pieces.return();
      }
    }
    return new Listing(name, all(), first.length < 2 ? { [name]: first[0] ?? [] } : undefined);
  }

  /**
   * Concatenated, the chunks equal the output of `JSON.stringify` with this indentation. The array is closed only after
   * its last item.
   */
  async *texts(indentation = ''): AsyncGenerator<string> {
    const textOf = (items: readonly object[]): string => JSON.stringify({ [this.#name]: items }, null, indentation);
    const end = indentation === '' ? ']}' : `\n${indentation}]\n}`;
    const startLength = textOf([]).lastIndexOf('[') + 1;
    let isFirst = true;
    for await (const piece of this.#pieces) {
      const text = textOf(piece);
      yield isFirst ? text.slice(0, -end.length) : `,${text.slice(startLength, -end.length)}`;
      isFirst = false;
    }
    yield isFirst ? textOf([]) : end;
  }
}
