/**
 * Lets the batches of piped input grow beyond batch.size. This saves one request, and on a remote cluster one round
 * trip, per 16 KB.
 */

import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { type AuthorizedOperations, getAuthorizedOperations } from '../../client/diagnostics/authorized-operations.ts';
import type { Producer } from '../../client/producer/producer.ts';
import { withTimeout } from '../../common/base/async/deadline.ts';

/** The size limit of a batch: the default of max.request.size, and just below that of max.message.bytes. */
const LARGE_BATCH_BYTES = 1024 * 1024;
/** The number of bytes by which a batch may exceed the planned size. */
const SLACK_BYTES = 1024;
/** Reading further ahead of the broker than this only takes memory. */
const READ_AHEAD_BYTES = 12 * 1024 * 1024;
/** The default of batch.size. Less input than this gains nothing from larger batches. */
const SMALL_INPUT_BYTES = 16 * 1024;
const SLICE_BYTES = LARGE_BATCH_BYTES / 2;
/** How long input is paused while the topics' size limits are fetched, which takes up to three round trips. */
const LOOKUP_TIMEOUT_MS = 5000;
const SIZE_LIMIT_CONFIGS = ['max.message.bytes', 'segment.bytes'];

export interface BatchSizerOptions {
  /** The user's permissions, for a tool that needs them elsewhere too. */
  readonly loadPermissions?: () => Promise<AuthorizedOperations>;
  /** Returns the number of partitions that share a topic's records. With it, batches also grow when the limit cannot be read. */
  readonly targetPartitionCount?: (topic: string) => number;
}

/** Sizes the batches of one producer by the limits of their topics. These are only requested for input that fills a batch. */
export class BatchSizer {
  readonly #producer: Producer;
  readonly #options: BatchSizerOptions;
  /** The topics whose limits have not been requested. */
  readonly #newTopics: string[] = [];
  #inputBytes = 0;
  /** The input position at which to flush, to learn whether the broker accepts a guessed batch size. */
  #flushAtInputBytes = Number.POSITIVE_INFINITY;

  constructor(producer: Producer, options: BatchSizerOptions = {}) {
    this.#producer = producer;
    this.#options = options;
  }

  /** Adds a connected topic. */
  add(topic: string): void {
    this.#producer.bufferLimitBytes = Math.min(this.#producer.bufferLimitBytes, READ_AHEAD_BYTES);
    this.#newTopics.push(topic);
  }

  /**
   * Yields the input in slices, with {@link afterInput} between them. Only a small first slice is sent before the
   * limits are known.
   */
  async *sliceInput(stream: AsyncIterable<unknown>): AsyncGenerator<Buffer> {
    for await (const chunk of stream) {
      const bytes = Buffer.isBuffer(chunk) ? chunk : Buffer.from(String(chunk));
      for (let at = 0; at < bytes.length;) {
        const slice = bytes.subarray(at, at + (this.#inputBytes < SMALL_INPUT_BYTES ? SMALL_INPUT_BYTES : SLICE_BYTES));
        at += slice.length;
        yield slice;
        await this.afterInput(slice.length);
      }
    }
  }

  /** Counts input that was passed to the producer. A tool awaits this before it reads on, or it would queue batches of a wrong size. */
  async afterInput(sizeBytes: number): Promise<void> {
    const { client } = this.#producer;
    this.#inputBytes += sizeBytes;
    if (this.#inputBytes >= this.#flushAtInputBytes) {
      this.#flushAtInputBytes = Number.POSITIVE_INFINITY;
      await this.#producer.flush();
    }
    if (this.#newTopics.length === 0 || this.#inputBytes < SMALL_INPUT_BYTES) return;
    await withTimeout(client.environment.clock, LOOKUP_TIMEOUT_MS, this.#raiseLimits(this.#newTopics.splice(0)), true);
  }

  async #raiseLimits(topics: readonly string[]): Promise<void> {
    const { config } = this.#producer;
    const maxBytes = Math.min(LARGE_BATCH_BYTES, config.maxRequestSize, config.bufferMemory);
    const limits = await this.#readLimits(topics).catch(() => undefined);
    for (const topic of topics) {
      const limit = limits?.get(topic);
      const partitionCount = this.#options.targetPartitionCount?.(topic);
      if (limit !== undefined) this.#producer.setLargeBatchBytes(topic, Math.min(limit, maxBytes) - SLACK_BYTES);
      // The producer splits a batch that is too large. Only idempotence keeps later batches from overtaking it.
      else if (partitionCount !== undefined && config.isIdempotent) {
        this.#producer.setLargeBatchBytes(topic, Math.floor((maxBytes - SLACK_BYTES) / partitionCount));
        this.#flushAtInputBytes = this.#inputBytes + maxBytes;
      }
    }
  }

  /** The largest batch of each topic whose config the user may read. */
  async #readLimits(topics: readonly string[]): Promise<Map<string, number>> {
    const { client } = this.#producer;
    const allowed = await (this.#options.loadPermissions?.() ?? getAuthorizedOperations(client));
    const resources = topics
      .filter((name) => allowed.onTopic('DESCRIBE_CONFIGS', name))
      .map((name) => ({ type: ConfigResourceType.TOPIC, name }));
    const limits = new Map<string, number>();
    for (const { resource, entries } of await describeConfigs(client, resources, { names: SIZE_LIMIT_CONFIGS })) {
      const sizes = entries.flatMap(({ name, value }) =>
        SIZE_LIMIT_CONFIGS.includes(name) && value ? Number(value) : [],
      );
      if (sizes.length > 0) limits.set(resource.name, Math.min(...sizes));
    }
    return limits;
  }
}
