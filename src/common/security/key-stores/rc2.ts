/** RC2 (RFC 2268). Java 8 and OpenSSL 1 encrypt the certificates of PKCS12 files with it, and Node.js no longer has it. */

const BLOCK_BYTES = 8;
const ROTATIONS = [1, 2, 3, 5];
const PI_TABLE = Buffer.from(
  'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82' +
    '54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb6266fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7' +
    '08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ecc2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731' +
    '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a90d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad',
  'hex',
);

/** The 64 words of the key schedule. PKCS12 uses all bits of the key. */
function expandKey(key: Buffer): Buffer {
  const expanded = Buffer.alloc(128);
  const at = (index: number): number => expanded.readUInt8(index);
  const pi = (index: number): number => PI_TABLE.readUInt8(index & 0xff);
  const size = key.copy(expanded);
  for (let i = size; i < 128; i++) expanded[i] = pi(at(i - 1) + at(i - size));
  expanded[128 - size] = pi(at(128 - size));
  for (let i = 127 - size; i >= 0; i--) expanded[i] = pi(at(i + 1) ^ at(i + size));
  return expanded;
}

function decryptBlock(block: Buffer, schedule: Buffer): void {
  const word = (index: number): number => block.readUInt16LE((index & 3) * 2);
  const setWord = (index: number, value: number): number => block.writeUInt16LE(value & 0xffff, index * 2);
  for (let round = 15; round >= 0; round--) {
    for (let i = 3; i >= 0; i--) {
      const bits = ROTATIONS[i] ?? 0;
      const rotated = (word(i) >>> bits) | (word(i) << (16 - bits));
      const mixed = (word(i - 1) & word(i - 2)) + (~word(i - 1) & word(i - 3));
      setWord(i, rotated - schedule.readUInt16LE((round * 4 + i) * 2) - mixed);
    }
    if (round !== 11 && round !== 5) continue;
    for (let i = 3; i >= 0; i--) setWord(i, word(i) - schedule.readUInt16LE((word(i - 1) & 63) * 2));
  }
}

/** Decrypts in CBC mode. Undefined when the padding is wrong, as it mostly is with a wrong key. */
export function decryptRc2(key: Buffer, iv: Buffer, encrypted: Buffer): Buffer | undefined {
  if (encrypted.length % BLOCK_BYTES !== 0) return undefined;
  const schedule = expandKey(key);
  const plain = Buffer.from(encrypted);
  for (let at = 0; at < plain.length; at += BLOCK_BYTES) {
    const block = plain.subarray(at, at + BLOCK_BYTES);
    const previous = at === 0 ? iv : encrypted.subarray(at - BLOCK_BYTES);
    decryptBlock(block, schedule);
    for (let i = 0; i < BLOCK_BYTES; i++) block[i] = block.readUInt8(i) ^ previous.readUInt8(i);
  }
  const paddingBytes = plain.at(-1) ?? 0;
  return paddingBytes >= 1 && paddingBytes <= BLOCK_BYTES ? plain.subarray(0, -paddingBytes) : undefined;
}
