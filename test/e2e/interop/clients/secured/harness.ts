/** Certificates and configs of secured nodes. Apache Kafka and ottla get the same ones. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemRandom } from '../../../../../src/common/base/random.ts';
import {
  type CertifiedKey,
  createCa,
  issueCertificate,
} from '../../../../../src/common/security/certificates/certificates.ts';
import { PLAIN_MODULE, SCRAM_MODULE } from '../../../../../src/common/security/sasl/jaas.ts';

export type Properties = Readonly<Record<string, string>>;

export const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

export function passwordOf(user: string): string {
  return `${user}-secret`;
}

export function writeProperties(path: string, properties: Properties): string {
  writeFileSync(
    path,
    Object.entries(properties)
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  );
  return path;
}

/**
 * Writes ca.pem, and the key and certificate of `node`, `alice` and `bob` as NAME.pem. The one in stranger.pem names alice, too,
 * and comes from the authority in other-ca.pem.
 */
export function writeCertificates(directory: string): void {
  const common = { nowMs: Date.now(), random: systemRandom };
  const authority = createCa({ ...common, subject: 'CN=Test CA' });
  // A Java client shows only a certificate whose issuer has a name that the broker asks for.
  const other = createCa({ ...common, subject: 'CN=Test CA' });
  writeFileSync(join(directory, 'ca.pem'), authority.certificate);
  writeFileSync(join(directory, 'other-ca.pem'), other.certificate);
  const write = (file: string, user: string, issuer: CertifiedKey): void => {
    const { key, certificate } = issueCertificate(issuer, {
      ...common,
      subject: `CN=${user},O=Shop`,
      hosts: ['localhost'],
    });
    writeFileSync(join(directory, `${file}.pem`), key + certificate);
  };
  for (const user of ['node', 'alice', 'bob']) write(user, user, authority);
  write('stranger', 'alice', other);
}

export function storeProperties(ca: string, keyStore?: string): Properties {
  return {
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': ca,
    ...(keyStore && { 'ssl.keystore.type': 'PEM', 'ssl.keystore.location': keyStore }),
  };
}

/** The value of `sasl.jaas.config` with which a user logs in. A listener also accepts the `plainUsers`. */
export function jaasConfig(mechanism: string, user: string, password = passwordOf(user), plainUsers: string[] = []) {
  const users = plainUsers.map((name) => ` user_${name}="${passwordOf(name)}"`).join('');
  const module = mechanism === 'PLAIN' ? PLAIN_MODULE : SCRAM_MODULE;
  return `${module} required username="${user}" password="${password}"${users};`;
}

/** The arguments of `kafka-storage format` that create SCRAM users. */
export function addScram(mechanisms: readonly string[], users: readonly string[]): string[] {
  return mechanisms.flatMap((mechanism) =>
    users.flatMap((user) => ['--add-scram', `${mechanism}=[name=${user},password=${passwordOf(user)}]`]),
  );
}
