import type { KafkaError } from '../../base/kafka-error.ts';
import { hintedKafkaError, type Message } from '../../base/text/hint.ts';

const INTEGER = 0x02;
const OBJECT_ID = 0x06;
export const SEQUENCE = 0x30;
/** The tag `[0]` around other values. */
export const TAGGED = 0xa0;

const CONSTRUCTED = 0x20;
const INDEFINITE_LENGTH = 0x80;
const MAX_DEPTH = 16;

/** The error for an unusable store. The caller prefixes `reason` with the store's name. */
export function storeError(reason: Message): KafkaError {
  return hintedKafkaError('INVALID_CONFIG', reason);
}

export function corruptStoreError(): KafkaError {
  return storeError('is damaged or cut off');
}

/**
 * One value of ASN.1, in DER or in the BER that Bouncy Castle and Windows write. All methods throw KafkaError
 * INVALID_CONFIG when the value has another form.
 */
export class Der {
  readonly tag: number;
  readonly content: Buffer;
  /** The whole value with its tag and length. */
  readonly bytes: Buffer;
  readonly #depth: number;
  #children: Der[] | undefined;

  /** Reads the value at the start of `source`. */
  constructor(source: Buffer, depth = 0) {
    const [tag, lengthByte] = source;
    if (tag === undefined || lengthByte === undefined || depth > MAX_DEPTH) throw corruptStoreError();
    this.tag = tag;
    this.#depth = depth;
    if (lengthByte === INDEFINITE_LENGTH) {
      let end = 2;
      this.#children = [];
      while (source[end] !== 0) {
        const child = new Der(source.subarray(end), depth + 1);
        this.#children.push(child);
        end += child.bytes.length;
      }
      this.content = source.subarray(2, end);
      this.bytes = source.subarray(0, end + 2);
      return;
    }
    const lengthBytes = lengthByte < INDEFINITE_LENGTH ? 0 : lengthByte - INDEFINITE_LENGTH;
    const start = 2 + lengthBytes;
    if (lengthBytes > 4 || start > source.length) throw corruptStoreError();
    const end = start + (lengthBytes === 0 ? lengthByte : source.readUIntBE(2, lengthBytes));
    if (end > source.length) throw corruptStoreError();
    this.content = source.subarray(start, end);
    this.bytes = source.subarray(0, end);
  }

  get children(): readonly Der[] {
    if (this.#children !== undefined) return this.#children;
    if ((this.tag & CONSTRUCTED) === 0) throw corruptStoreError();
    const children: Der[] = [];
    for (let at = 0; at < this.content.length;) {
      const child = new Der(this.content.subarray(at), this.#depth + 1);
      children.push(child);
      at += child.bytes.length;
    }
    this.#children = children;
    return children;
  }

  child(index: number): Der {
    const child = this.children[index];
    if (child === undefined) throw corruptStoreError();
    return child;
  }

  /** The bytes of an octet string, which BER may split into chunks. */
  octets(): Buffer {
    return (this.tag & CONSTRUCTED) === 0 ? this.content : Buffer.concat(this.children.map((chunk) => chunk.octets()));
  }

  /** An unsigned integer of up to 32 bits. */
  integer(): number {
    const { tag, content } = this;
    if (tag !== INTEGER || content.length === 0 || content.length > 4) throw corruptStoreError();
    return content.readUIntBE(0, content.length);
  }

  /** An object identifier, such as `2.5.4.3`. */
  objectId(): string {
    if (this.tag !== OBJECT_ID || this.content.length > 128) throw corruptStoreError();
    const arcs: bigint[] = [];
    let arc = 0n;
    for (const byte of this.content) {
      arc = (arc << 7n) | BigInt(byte & 0x7f);
      if (byte >= 0x80) continue;
      // The first number holds two arcs.
      if (arcs.length > 0) arcs.push(arc);
      else arcs.push(...(arc < 80n ? [arc / 40n, arc % 40n] : [2n, arc - 80n]));
      arc = 0n;
    }
    return arcs.join('.');
  }
}
