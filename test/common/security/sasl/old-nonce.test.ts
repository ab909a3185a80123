/** Goal: SCRAM accepts the nonce of librdkafka before 2.6.1, which repeats the client's part, and no replay. */
import { expect, onTestFinished, test } from 'vitest';
import { SCRAM_MODULE } from '../../../../src/common/security/sasl/jaas.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { addScramUser, saslHandshake, scramFinal, sendToken } from '../../../support/raw-sasl.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { Nodes } from './harness.ts';

const MECHANISM = 'SCRAM-SHA-256';
const FIRST = 'n,,n=carol,r=mine';
const FAILED = 58;
let nodes: Nodes;
let address: string;

sharedSetup(async () => {
  nodes = new Nodes();
  const { open, login } = await nodes.start({
    'sasl.enabled.mechanisms': MECHANISM,
    'listener.name.login.scram-sha-256.sasl.jaas.config': `${SCRAM_MODULE} required;`,
    'connection.failed.authentication.delay.ms': '0',
  });
  address = login;
  await addScramUser(open, login, MECHANISM, 'carol', 'secret');
  expect(nodes.linesWith(/Kafka 4/)).toEqual([]);
  return () => nodes.close();
});

async function begin() {
  const connection = await connectTo(address);
  onTestFinished(() => connection.close());
  await saslHandshake(connection, MECHANISM);
  const challenge = (await sendToken(connection, FIRST)).authBytes.toString();
  return {
    nonce: challenge.slice(2, challenge.indexOf(',')),
    /** The final message, with a valid proof for any nonce. */
    sign: (nonce: string, password = 'secret') => scramFinal(MECHANISM, password, FIRST, challenge, () => nonce),
    send: (final: string) => sendToken(connection, final),
  };
}

test('the client authenticates, and is told once about Kafka 4', async () => {
  for (const { nonce, sign, send } of [await begin(), await begin()]) {
    const { final, verifier } = sign(`mine${nonce}`);
    expect((await send(final)).authBytes.toString()).toBe(verifier);
  }
  expect(nodes.linesWith(/Kafka 4/)).toEqual([expect.stringMatching(/^WARN client "raw".* nonce.*2\.6\.1/)]);
});

test('a replay fails, also with the new nonce in it', async () => {
  const [recorded, second, third] = [await begin(), await begin(), await begin()];
  const { final } = recorded.sign(`mine${recorded.nonce}`);
  expect(await recorded.send(final)).toMatchObject({ errorCode: 0 });
  expect(await second.send(final)).toMatchObject({ errorCode: FAILED });
  expect(await third.send(final.replace(recorded.nonce, third.nonce))).toMatchObject({ errorCode: FAILED });
});

test.each<[string, (nonce: string) => string, string?]>([
  ['a cut nonce', (nonce) => `mine${nonce.slice(0, -1)}`],
  ['a changed nonce', (nonce) => `mine${nonce.slice(0, -1)}x`],
  ["the server's part alone", (nonce) => nonce.slice('mine'.length)],
  ['a suffix', (nonce) => `mine${nonce}x`],
  ['another prefix', (nonce) => `other${nonce}`],
  ['a wrong password', (nonce) => `mine${nonce}`, 'wrong'],
])('%s fails', async (_, change, password = 'secret') => {
  const { nonce, sign, send } = await begin();
  expect(await send(sign(change(nonce), password).final)).toMatchObject({ errorCode: FAILED });
});
