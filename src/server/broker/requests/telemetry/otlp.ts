/** Reads the gauges and sums in a MetricsData message of OpenTelemetry. Kafka's clients send no other kinds of metric. */

import { KafkaError } from '../../../../common/base/kafka-error.ts';

/** One value of a metric. */
export interface DataPoint {
  readonly name: string;
  readonly attributes: readonly (readonly [key: string, value: string])[];
  readonly value: number;
  /** A `delta` is the change of a sum since the last push. */
  readonly kind: 'gauge' | 'sum' | 'delta';
}

/** The numbers of the fields in opentelemetry/proto/metrics/v1/metrics.proto. */
const RESOURCE_METRICS = 1;
const SCOPE_METRICS = 2;
const METRICS = 2;
const METRIC = { name: 1, gauge: 5, sum: 7 };
const DATA = { points: 1, temporality: 2 };
const POINT = { asDouble: 4, asInt: 6, attributes: 7 };
const ATTRIBUTE = { key: 1, value: 2 };
const ANY_VALUE = { string: 1, int: 3 };
const DELTA_TEMPORALITY = 1;

const WIRE_VARINT = 0;
const WIRE_BYTES = 2;
const FIXED_SIZES: Readonly<Record<number, number>> = { 1: 8, 5: 4 };
/** A megabyte of real metrics has about 70,000 fields. */
const MAX_FIELDS = 150_000;

function invalid(): KafkaError {
  return new KafkaError('INVALID_RECORD', 'the metrics are not a MetricsData message');
}

/** The fields of a Protobuf message. */
class Message {
  readonly #fields: { readonly id: number; readonly value: Buffer | number }[] = [];
  readonly #budget: { fields: number };
  #at = 0;

  constructor(bytes: Buffer, budget: { fields: number }) {
    this.#budget = budget;
    while (this.#at < bytes.length) {
      if (--budget.fields < 0) throw invalid();
      const tag = this.#readVarint(bytes);
      this.#fields.push({ id: Math.floor(tag / 8), value: this.#readValue(bytes, tag % 8) });
    }
  }

  #readValue(bytes: Buffer, wireType: number): Buffer | number {
    if (wireType === WIRE_VARINT) return this.#readVarint(bytes);
    const sizeBytes = wireType === WIRE_BYTES ? this.#readVarint(bytes) : FIXED_SIZES[wireType];
    if (sizeBytes === undefined || sizeBytes > bytes.length - this.#at) throw invalid();
    this.#at += sizeBytes;
    return bytes.subarray(this.#at - sizeBytes, this.#at);
  }

  #readVarint(bytes: Buffer): number {
    let value = 0;
    for (let shift = 0; shift < 70 && this.#at < bytes.length; shift += 7) {
      const byte = bytes.readUInt8(this.#at++);
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) return value;
    }
    throw invalid();
  }

  get(id: number): Buffer | number | undefined {
    return this.#fields.findLast((field) => field.id === id)?.value;
  }

  fixed64(id: number): Buffer | undefined {
    const value = this.get(id);
    return typeof value === 'object' && value.length === 8 ? value : undefined;
  }

  messages(id: number): Message[] {
    return this.#fields.flatMap((field) =>
      field.id === id && typeof field.value === 'object' ? [new Message(field.value, this.#budget)] : [],
    );
  }
}

/** Throws INVALID_RECORD when the bytes are not Protobuf. */
export function readDataPoints(bytes: Buffer): DataPoint[] {
  return new Message(bytes, { fields: MAX_FIELDS })
    .messages(RESOURCE_METRICS)
    .flatMap((resource) => resource.messages(SCOPE_METRICS))
    .flatMap((scope) => scope.messages(METRICS))
    .flatMap(pointsOf);
}

function pointsOf(metric: Message): DataPoint[] {
  const name = String(metric.get(METRIC.name) ?? '');
  const [sum] = metric.messages(METRIC.sum);
  const sumKind = sum?.get(DATA.temporality) === DELTA_TEMPORALITY ? 'delta' : 'sum';
  const data = sum ?? metric.messages(METRIC.gauge)[0];
  return (data?.messages(DATA.points) ?? []).map((point) => ({
    name,
    kind: sum === undefined ? 'gauge' : sumKind,
    attributes: point.messages(POINT.attributes).map(attributeOf),
    value: point.fixed64(POINT.asDouble)?.readDoubleLE() ?? Number(point.fixed64(POINT.asInt)?.readBigInt64LE() ?? 0),
  }));
}

function attributeOf(attribute: Message): [string, string] {
  const [value] = attribute.messages(ATTRIBUTE.value);
  const text = value?.get(ANY_VALUE.string) ?? value?.get(ANY_VALUE.int) ?? '';
  return [String(attribute.get(ATTRIBUTE.key) ?? ''), String(text)];
}
