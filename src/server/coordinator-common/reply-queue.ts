import type { Logger } from '../../common/base/logger.ts';
import type { CoordinatorReply } from './types.ts';

/**
 * Defers responses until the current operation ends. Sending a response can start the connection's next request
 * immediately, and that request must not see partially updated state.
 */
export class ReplyQueue {
  readonly #logger: Logger;
  #depth = 0;
  #waitingReplies: (() => void)[] = [];
  readonly #deferredOperations: (() => void)[] = [];

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Wraps a reply so that it is sent after the running operation; only the first call counts. */
  wrap<R>(reply: CoordinatorReply<R>): CoordinatorReply<R> {
    let isDone = false;
    return (response) => {
      if (isDone) return;
      isDone = true;
      this.#waitingReplies.push(() => reply(response));
      if (this.#depth === 0) this.#flush();
    };
  }

  /** Runs an operation in this event loop iteration, but after the current operation's responses have been sent. */
  runAfterReplies(operation: () => void): void {
    this.#deferredOperations.push(() => this.run(operation));
    if (this.#depth === 0) this.#flush();
  }

  /** Runs an operation. A nested operation is part of the outer one: responses wait for the outer one to end. */
  run<T>(operation: () => T): T {
    this.#depth++;
    try {
      return operation();
    } finally {
      this.#depth--;
      if (this.#depth === 0) this.#flush();
    }
  }

  #flush(): void {
    while (this.#waitingReplies.length + this.#deferredOperations.length > 0) {
      const replies = this.#waitingReplies.length > 0 ? this.#waitingReplies : this.#deferredOperations.splice(0);
      this.#waitingReplies = [];
      for (const reply of replies) {
        try {
          reply();
        } catch (error) {
          this.#logger.error('a coordinator response could not be sent', error);
        }
      }
    }
  }
}
