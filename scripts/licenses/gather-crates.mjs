// Writes texts/crates.txt from the crates that Cargo.toml names, with all that they link. It needs cargo. README.md says when to run it.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { joinSections } from '../build/licenses.mjs';
import { root } from '../build/project.mjs';

const here = join(root, 'scripts/licenses');
/** These crates have no license file, and so a section of their own in texts/rust.txt. */
const WITHOUT_FILE = ['crc32c', 'napi', 'napi-derive', 'napi-sys'];
/** C libraries in crates. */
const DIRECTORIES = { 'libmimalloc-sys2': ['c_src/mimalloc', 'c_src/mimalloc3'] };

function metadata() {
  const directory = mkdtempSync(join(tmpdir(), 'ottla-crates-'));
  try {
    cpSync(join(here, 'Cargo.toml'), join(directory, 'Cargo.toml'));
    return JSON.parse(
      execFileSync('cargo', ['metadata', '--format-version=1'], { cwd: directory, maxBuffer: 2 ** 28 }),
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
}

const { packages, resolve } = metadata();
const crateOf = (id) => packages.find((crate) => crate.id === id);
const linked = new Set([resolve.root]);
for (const id of linked) {
  // A macro leaves its own code in the file, but not the code of its dependencies.
  if (crateOf(id).targets.some(({ kind }) => kind.includes('proc-macro'))) continue;
  for (const { pkg, dep_kinds } of resolve.nodes.find((node) => node.id === id).deps)
    if (dep_kinds.some(({ kind }) => kind === null)) linked.add(pkg);
}
linked.delete(resolve.root);

const sections = [...linked].sort().flatMap((id) => {
  const { name, version, license: offered, manifest_path } = crateOf(id);
  if (WITHOUT_FILE.includes(name)) return [];
  const license = offered.split(/ OR |\//).includes('MIT') ? 'MIT' : offered;
  return ['', ...(DIRECTORIES[name] ?? [])].map((inner) => {
    const directory = join(dirname(manifest_path), inner);
    const files = readdirSync(directory);
    const file = [/^licen[sc]e-mit/i, /^(?:licen[sc]e|copying)/i].flatMap((is) => files.filter((f) => is.test(f)))[0];
    if (file === undefined || !/^[\w.-]+$/.test(license)) throw new Error(`look at the license of ${name}, ${offered}`);
    const names = [`${name} ${version}${inner && ` (${inner})`}`];
    return { names, license, text: readFileSync(join(directory, file), 'utf8') };
  });
});
writeFileSync(join(here, 'texts/crates.txt'), joinSections(sections));
