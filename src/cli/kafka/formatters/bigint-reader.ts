import { Reader } from '../../../common/protocol/reader.ts';

/**
 * Reads like {@link Reader}, but accepts every int64. An unsafe integer is returned as a bigint, although the schemas' types do
 * not allow that. Use it only for printing.
 */
export class BigIntReader extends Reader {
  override int64(): number;
  override int64(): number | bigint {
    const value = this.buffer.readBigInt64BE(this.skip(8));
    const number = Number(value);
    return Number.isSafeInteger(number) ? number : value;
  }
}
