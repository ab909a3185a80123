/** Goal: the nodes of a cluster log in at each other with signed tokens, from a provider with a private authority. */
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { systemRandom } from '../../../../src/common/base/random.ts';
import { createCa, issueCertificate } from '../../../../src/common/security/certificates/certificates.ts';
import { OAUTH_BEARER_MODULE } from '../../../../src/common/security/sasl/jaas.ts';
import { ottla } from '../../../support/built-ottla.ts';
import { createTempDir, freePort, removeTempDir } from '../../../support/processes.ts';
import { jwt } from '../../../support/raw-sasl.ts';

const HANDLERS = 'org.apache.kafka.common.security.oauthbearer';

async function startProvider() {
  const common = { nowMs: Date.now(), random: systemRandom };
  const authority = createCa({ ...common, subject: 'CN=Company' });
  const { key, certificate } = issueCertificate(authority, { ...common, subject: 'CN=id', hosts: ['127.0.0.1'] });
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const claims = { sub: 'node', aud: 'kafka', iss: 'us', iat: Math.floor(Date.now() / 1000), exp: 4e9 };
  const answers: Record<string, object> = {
    '/keys': { keys: [{ kid: 'k', ...publicKey.export({ format: 'jwk' }) }] },
    '/token': { access_token: jwt({ alg: 'ES256', kid: 'k' }, claims, privateKey) },
  };
  const asked = new Set<string>();
  const server = createServer({ key, cert: certificate }, ({ url = '' }, response) => {
    asked.add(url);
    response.end(JSON.stringify(answers[url]));
  });
  const port = await freePort();
  await new Promise<void>((listening) => server.listen(port, '127.0.0.1', listening));
  onTestFinished(() => void server.close());
  return { url: `https://127.0.0.1:${port}`, authority: authority.certificate, asked };
}

test('controllers get tokens and keys over https, and trust NODE_EXTRA_CA_CERTS', { timeout: 180_000 }, async () => {
  const { url, authority, asked } = await startProvider();
  const parent = createTempDir();
  const env = { NODE_EXTRA_CA_CERTS: join(parent, 'ca.pem') };
  writeFileSync(env.NODE_EXTRA_CA_CERTS, authority);
  const cluster = (...args: string[]) =>
    ottla('ottla', ['cluster', ...args, '--data-dir', join(parent, 'cluster')], { env, timeoutMs: 90_000 });
  const overrides = [
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms=OAUTHBEARER',
    'sasl.mechanism.controller.protocol=OAUTHBEARER',
    `listener.name.controller.oauthbearer.sasl.jaas.config=${OAUTH_BEARER_MODULE} required;`,
    `listener.name.controller.oauthbearer.sasl.server.callback.handler.class=${HANDLERS}.OAuthBearerValidatorCallbackHandler`,
    `listener.name.controller.oauthbearer.sasl.login.callback.handler.class=${HANDLERS}.OAuthBearerLoginCallbackHandler`,
    `sasl.oauthbearer.jwks.endpoint.url=${url}/keys`,
    `sasl.oauthbearer.token.endpoint.url=${url}/token`,
    'sasl.oauthbearer.client.credentials.client.id=node',
    'sasl.oauthbearer.client.credentials.client.secret=secret',
    'sasl.oauthbearer.expected.audience=kafka',
    'sasl.oauthbearer.expected.issuer=us',
  ].flatMap((override) => ['--override', override]);
  try {
    // The start ends when both brokers are ready, and that needs a quorum of both.
    const { code, stderr } = await cluster('start', '--detach', '--brokers', '2', '--port', '0', ...overrides);
    expect(code, stderr).toBe(0);
    expect([...asked].sort()).toEqual(['/keys', '/token']);
  } finally {
    await cluster('purge', '--yes');
    removeTempDir(parent);
  }
});
