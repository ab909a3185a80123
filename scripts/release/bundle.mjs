// The archive that Maven Central takes: the files in the layout of a repository, each with its checksums and its signature.
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { manifest } from '../build/project.mjs';
import { run, ScriptError, withTemporaryDirectory } from '../build/steps.mjs';
import { zip } from '../build/zip.mjs';

/** @typedef {{ armored: string, passphrase: string }} Key */

/**
 * Returns a detached signature for each content. The key is in a key ring of its own, and only for this call.
 * @param {Buffer[]} contents
 * @param {Key} key
 */
export function sign(contents, { armored, passphrase }) {
  return withTemporaryDirectory((home) => {
    const gpg = (/** @type {string[]} */ args, /** @type {string} */ input) =>
      run('gpg', ['--homedir', home, '--batch', '--quiet', ...args], home, input);
    const signing = ['--pinentry-mode=loopback', '--passphrase-fd=0', '--armor', '--output=-', '--detach-sign'];
    try {
      gpg(['--import'], armored);
      return contents.map((content) => {
        writeFileSync(join(home, 'content'), content);
        return gpg([...signing, 'content'], `${passphrase}\n`);
      });
    } catch (error) {
      throw new ScriptError(`RELEASE_GPG_KEY and RELEASE_GPG_PASSPHRASE cannot sign: ${error.message}`);
    } finally {
      run('gpgconf', ['--homedir', home, '--kill', 'gpg-agent'], home);
    }
  });
}

/**
 * @param {import('../build/packages.mjs').Files} files the jars and the pom
 * @param {Key | undefined} key
 */
export function mavenBundle(files, key) {
  const signatures = key && sign([...files.values()], key);
  const entries = [...files].flatMap(([name, content], i) => {
    const path = `dev/ottla/ottla/${manifest.version}/${name}`;
    const sums = ['md5', 'sha1'].map((kind) => [`${path}.${kind}`, createHash(kind).update(content).digest('hex')]);
    return [[path, content], ...sums, ...(signatures ? [[`${path}.asc`, signatures[i]]] : [])];
  });
  return zip(new Map(entries));
}
