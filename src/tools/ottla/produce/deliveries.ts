import { KafkaError } from '../../../base/kafka-error.ts';
import type { BatchResult } from '../../../client/producer/producer.ts';
import type { CommandError } from '../../framework/error.ts';
import { classified } from '../../records/messages.ts';

interface Place {
  readonly topic: string;
  readonly partition: number;
  count: number;
  first: number;
  last: number;
}

export interface ProduceJson {
  /** Null when each record has named its own topic. */
  readonly topic: string | null;
  /** The number of delivered records. */
  readonly records: number;
  /** The offsets are null with acks=0. */
  readonly partitions: readonly {
    topic: string;
    partition: number;
    records: number;
    firstOffset: number | null;
    lastOffset: number | null;
  }[];
}

/** The highest number of partitions that are listed; more are only counted. */
const MAX_LISTED = 5;

/** Counts delivered and failed records, and summarizes them. */
export class Deliveries {
  #places = new Map<string, Place>();
  delivered = 0;
  lost = 0;
  /** The failed records that were sent but not acknowledged, and so may have been written. */
  inDoubt = 0;
  /** The error of the first failed record. */
  #error: Error | undefined;
  #reason: Promise<CommandError> | undefined;

  take({ topic, partition, recordCount, baseOffset, error, isInDoubt }: BatchResult): void {
    if (error !== undefined) {
      this.lost += recordCount;
      if (isInDoubt) this.inDoubt += recordCount;
      this.#error ??= error;
      return;
    }
    this.delivered += recordCount;
    const name = `${topic}-${partition}`;
    const place = this.#places.get(name) ?? { topic, partition, count: 0, first: baseOffset, last: baseOffset };
    place.count += recordCount;
    place.first = Math.min(place.first, baseOffset);
    place.last = Math.max(place.last, baseOffset + recordCount - 1);
    this.#places.set(name, place);
  }

  /** Counts records that were never sent. */
  dropped(count: number): void {
    this.lost += count;
  }

  /** Counts a record that the producer rejected. */
  rejected(error: KafkaError, place: string): void {
    this.lost++;
    this.#error ??= new KafkaError(error.errorName, `${place}: ${error.message}`);
  }

  /** The cause of the first failure. */
  reason(): Promise<CommandError> {
    this.#reason ??= classified(this.#error ?? '');
    return this.#reason;
  }

  #sortedPlaces(): Place[] {
    return [...this.#places.values()].sort((a, b) => a.partition - b.partition);
  }

  toJson(topic: string | undefined): ProduceJson {
    const partitions = this.#sortedPlaces().map(({ count, first, last, ...place }) => {
      return { ...place, records: count, firstOffset: first < 0 ? null : first, lastOffset: first < 0 ? null : last };
    });
    return { topic: topic ?? null, records: this.delivered, partitions };
  }

  /** Describes the partitions and offsets of the records that were delivered since the last call; empty when there were none. */
  takeSummary(): string {
    const places = this.#sortedPlaces();
    this.#places = new Map();
    const count = places.reduce((sum, place) => sum + place.count, 0);
    if (count === 0) return '';
    if (count === 1) return places.map(placeText).join('');
    const listed = places.length > MAX_LISTED ? `${places.length} partitions` : places.map(placeText).join('; ');
    return `${count} records: ${listed}`;
  }
}

function placeText({ partition, first, last }: Place): string {
  if (first < 0) return `partition ${partition}`;
  return first === last
    ? `partition ${partition}, offset ${first}`
    : `partition ${partition}, offsets ${first} to ${last}`;
}
