interface ReceivedEvent {
  readonly name: string;
  readonly data: string;
}

/** Reads server-sent events, as a browser's EventSource does. */
export class EventReader {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  readonly #decoder = new TextDecoder();
  readonly #events: ReceivedEvent[] = [];
  #text = '';

  static async open(url: string): Promise<EventReader> {
    const response = await fetch(url);
    if (!response.ok || response.body === null) throw new Error(`${response.status} ${await response.text()}`);
    return new EventReader(response.body.getReader());
  }

  constructor(reader: ReadableStreamDefaultReader<Uint8Array>) {
    this.#reader = reader;
  }

  /** Resolves to the data of the next event with one of these names. Skips other events. Rejects when the stream ends before. */
  async next<T>(...names: readonly string[]): Promise<T> {
    for (;;) {
      const event = this.#events.shift();
      if (event !== undefined && names.includes(event.name)) return JSON.parse(event.data) as T;
      if (event === undefined) await this.#read();
    }
  }

  async #read(): Promise<void> {
    const { done, value } = await this.#reader.read();
    if (done) throw new Error('the stream has ended');
    this.#text += this.#decoder.decode(value, { stream: true });
    const blocks = this.#text.split('\n\n');
    this.#text = blocks.pop() ?? '';
    for (const block of blocks) {
      const [, name] = /^event: (.*)$/m.exec(block) ?? [];
      const [, data] = /^data: (.*)$/m.exec(block) ?? [];
      if (name !== undefined && data !== undefined) this.#events.push({ name, data });
    }
  }

  close(): Promise<void> {
    return this.#reader.cancel();
  }
}
