import crc32c from 'crc-32/crc32c.js';

/** The positions in a record batch. */
const [LENGTH, LENGTH_END, CRC, CRC_END] = [8, 12, 17, 21];
const HOST = /localhost|127\.0\.0\.1|host\.docker\.internal/g;

export const METADATA_FILE = /__cluster_metadata-0\/.+\.(?:log|checkpoint)$/;

/**
 * Replaces the ports in a segment or snapshot of the metadata log, in place. The nodes would otherwise look for each other at the
 * recorded ones. In each endpoint of a voter or a registration, the port is the uint16 after the host.
 */
export function replaceMetadataPorts(bytes: Buffer, ports: ReadonlyMap<number, number>): void {
  for (let start = 0; start + CRC_END < bytes.length;) {
    const batch = bytes.subarray(start, start + LENGTH_END + bytes.readInt32BE(start + LENGTH));
    for (const { index, 0: host } of batch.toString('latin1').matchAll(HOST)) {
      const port = ports.get(batch.readUInt16BE(index + host.length));
      if (port === undefined) continue;
      batch.writeUInt16BE(port, index + host.length);
      batch.writeInt32BE(crc32c.buf(batch.subarray(CRC_END)), CRC);
    }
    start += batch.length;
  }
}
