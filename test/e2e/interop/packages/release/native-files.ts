/** Reads from the headers of a native file which systems can load it, and compares that with the tag of a wheel. */

/** The start of a wheel's tag, its end, and the oldest version of glibc or macOS that can load the file. */
interface Needs {
  readonly system: string;
  readonly processor: string | undefined;
  readonly version: readonly [major: number, minor: number];
}

const MUSL_LIBRARIES = /^libc\.so$|^libc\.musl-/;
/** The libraries that the policy manylinux lets a wheel expect, as far as these files could need them. */
const GLIBC_LIBRARIES = /^(?:lib(?:c|m|dl|rt|pthread|gcc_s)\.so\.\d|ld-linux[\w-]*\.so\.\d)$/;

function needsOfElf(file: Buffer): Needs {
  const number = (at: number): number => Number(file.readBigUInt64LE(at));
  const sections = Array.from({ length: file.readUInt16LE(0x3c) }, (_, i) => {
    const at = number(0x28) + i * file.readUInt16LE(0x3a);
    const content = file.subarray(number(at + 24), number(at + 24) + number(at + 32));
    return { type: file.readUInt32LE(at + 4), link: file.readUInt32LE(at + 40), content };
  });
  const [SHT_DYNAMIC, DT_NEEDED] = [6, 1n];
  const dynamic = sections.find(({ type }) => type === SHT_DYNAMIC);
  const names = sections[dynamic?.link ?? -1]?.content.toString('latin1');
  if (dynamic === undefined || names === undefined) throw new Error('the ELF file has no dynamic section');
  const libraries: string[] = [];
  for (let at = 0; at < dynamic.content.length; at += 16) {
    const start = dynamic.content.readUInt32LE(at + 8);
    if (dynamic.content.readBigUInt64LE(at) === DT_NEEDED)
      libraries.push(names.slice(start, names.indexOf('\0', start)));
  }
  const processor = { 62: 'x86_64', 183: 'aarch64' }[file.readUInt16LE(18)];
  if (libraries.every((name) => MUSL_LIBRARIES.test(name))) return { system: 'musllinux', processor, version: [1, 2] };
  const minors = Array.from(names.matchAll(/\0GLIBC_2\.(\d+)/g), ([, minor]) => Number(minor));
  const system = libraries.every((name) => GLIBC_LIBRARIES.test(name)) ? 'manylinux' : `Linux with ${libraries}`;
  return { system, processor, version: [2, Math.max(...minors)] };
}

function needsOfMachO(file: Buffer): Needs {
  const processor = { 16777223: 'x86_64', 16777228: 'arm64' }[file.readUInt32LE(4)];
  const [LC_VERSION_MIN_MACOSX, LC_BUILD_VERSION, PLATFORM_MACOS] = [0x24, 0x32, 1];
  for (let i = 0, at = 32; i < file.readUInt32LE(16); i++, at += file.readUInt32LE(at + 4)) {
    const command = file.readUInt32LE(at);
    const isBuild = command === LC_BUILD_VERSION && file.readUInt32LE(at + 8) === PLATFORM_MACOS;
    if (!isBuild && command !== LC_VERSION_MIN_MACOSX) continue;
    const version = file.readUInt32LE(at + (isBuild ? 12 : 8));
    return { system: 'macosx', processor, version: [version >> 16, (version >> 8) & 0xff] };
  }
  return { system: 'another system of Apple', processor, version: [0, 0] };
}

/** Returns undefined for a file that is not native. */
export function needsOf(file: Buffer): Needs | undefined {
  const magic = file.toString('hex', 0, 4);
  if (magic === '7f454c46') return needsOfElf(file);
  if (magic === 'cffaedfe') return needsOfMachO(file);
  if (!magic.startsWith('4d5a')) return undefined;
  const processor = { 34404: 'amd64', 43620: 'arm64' }[file.readUInt16LE(file.readUInt32LE(0x3c) + 4)];
  return { system: 'win', processor, version: [0, 0] };
}

/** Returns the paths of the native files that some machine with this tag cannot load. */
export function misfits(files: ReadonlyMap<string, Buffer>, tag: string): string[] {
  const [, system, major = 0, minor = 0, processor] = /^([a-z]+)_(?:(\d+)_(\d+)_)?(.+)$/.exec(tag) ?? [];
  return [...files].flatMap(([path, content]) => {
    const needs = needsOf(content);
    if (needs === undefined) return /\.(?:node|bare|so|dll|dylib|exe)$/.test(path) ? [path] : [];
    const isOldEnough = (needs.version[0] - Number(major) || needs.version[1] - Number(minor)) <= 0;
    return needs.system === system && needs.processor === processor && isOldEnough ? [] : [path];
  });
}
