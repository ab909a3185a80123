/** Goal: ottla's own certificates are accepted by TLS, and a directory keeps them for as long as they fit. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { systemRandom } from '../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { createCa, DAY_MS, issueCertificate } from '../../../src/common/security/certificates/certificates.ts';
import { ensureCa, ensureCertificates } from '../../../src/common/security/certificates/generated-certificates.ts';
import { IS_WINDOWS } from '../../support/system.ts';

const now = { nowMs: Date.now(), random: systemRandom };

function newDirectory() {
  const directory = mkdtempSync(join(tmpdir(), 'ottla-certificates-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const options = { ...now, fileSystem: nodeFileSystem, directory };
  const keep = (hosts: string[] = [], daysLater = 0) => {
    const files = ensureCertificates({ ...options, hosts, nowMs: now.nowMs + daysLater * DAY_MS });
    return { ca: readFileSync(files.caFile, 'utf8'), server: readFileSync(files.keyStoreFile, 'utf8') };
  };
  return { directory, options, keep };
}

test('a server and a client with certificates of one authority trust each other', async () => {
  const { keep, options } = newDirectory();
  const { ca, server: pem } = keep();
  const alice = issueCertificate(ensureCa(options), { ...now, subject: 'CN=alice,O=Müller\\, Söhne,C=DE' });
  const server = createServer({ key: pem, cert: pem, ca, requestCert: true }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connect({ host: '127.0.0.1', port, ca, key: alice.key, cert: alice.certificate });
  const [[accepted]] = await Promise.all([once(server, 'secureConnection'), once(client, 'secureConnect')]);
  expect({ ...(accepted as TLSSocket).getPeerCertificate().subject }).toEqual({
    C: 'DE',
    O: 'Müller, Söhne',
    CN: 'alice',
  });
  client.end();
});

test('the certificate names this machine and the given hosts, but no wildcard address', () => {
  const certificate = new X509Certificate(newDirectory().keep(['Kafka.example', '10.1.2.3', '0.0.0.0', '']).server);
  for (const host of ['localhost', 'kafka.example']) expect(certificate.checkHost(host)).toBe(host);
  for (const address of ['127.0.0.1', '::1', '10.1.2.3']) expect(certificate.checkIP(address)).toBe(address);
  expect(certificate.checkIP('0.0.0.0')).toBeUndefined();
  expect(certificate.ca).toBe(false);
});

test('the server certificate is made again only for other hosts or near its end, and the authority stays', () => {
  const { keep } = newDirectory();
  const first = keep(['a.example', 'fd00::1']);
  expect(keep(['fd00::1', 'a.example'], 600)).toEqual(first);
  const moved = keep(['b.example', 'fd00::1']);
  const fewer = keep([]);
  const later = keep([], 700);
  expect(new Set([first, moved, fewer, later].map(({ server }) => server)).size).toBe(4);
  expect(later.ca).toBe(first.ca);
});

test.skipIf(IS_WINDOWS)('only the owner can read the keys', () => {
  const { keep, directory } = newDirectory();
  expect(keep().ca).not.toContain('PRIVATE');
  for (const name of ['ottla-ca-key.pem', 'ottla-server.pem'])
    expect(statSync(join(directory, name)).mode & 0o777).toBe(0o600);
});

test('a damaged server certificate is replaced; a damaged authority is reported', () => {
  const { keep, directory } = newDirectory();
  keep();
  writeFileSync(join(directory, 'ottla-server.pem'), 'torn');
  expect(keep().server).toContain('BEGIN CERTIFICATE');
  writeFileSync(join(directory, 'ottla-ca-key.pem'), 'torn');
  expect(keep).toThrow(/ottla-ca-key.pem is damaged/);
});

test('a date after 2049 keeps its century, and a wrong subject is rejected', () => {
  const { certificate } = createCa({ ...now, subject: 'CN=a', nowMs: Date.UTC(2049, 11, 1), validDays: 62 });
  expect(Date.parse(new X509Certificate(certificate).validTo)).toBe(Date.UTC(2050, 1, 1));
  expect(() => createCa({ ...now, subject: 'alice' })).toThrow(/must look like CN=alice.*received "alice"/);
});
