import { type FileHandle, type FileSystem, nodeFileSystem } from '../../src/common/base/system/files/file-system.ts';
import { withSlashes } from './system.ts';

type Operation = 'read' | 'write';
type Callback = (error: Error | undefined) => void;

/** A file system with one directory in which operations can be made to fail. */
export interface FailingDisk {
  readonly fileSystem: FileSystem;
  /**
   * Makes all operations below the directory fail with this error code, or only reads or writes if `operation` is
   * given.
   */
  fail(code: string, operation?: Operation): void;
  repair(): void;
}

const READS: ReadonlySet<string> = new Set(['read', 'list', 'readFile', 'fileSizeBytes']);
const NEVER_FAILING: ReadonlySet<string> = new Set([
  'exists',
  'isDirectory',
  'isLink',
  'sizeBytes',
  'close',
  'lock',
  'path',
]);

export function failingDisk(directory: string, disk: FileSystem = nodeFileSystem): FailingDisk {
  let failure: { readonly code: string; readonly operation: Operation | undefined } | undefined;
  const check = (call: string, path: string): void => {
    if (
      failure === undefined ||
      NEVER_FAILING.has(call) ||
      !withSlashes(`${path}/`).startsWith(withSlashes(`${directory}/`))
    )
      return;
    const operation = READS.has(call) ? 'read' : 'write';
    if (failure.operation !== undefined && failure.operation !== operation) return;
    const { code } = failure;
    throw Object.assign(new Error(`${code}: a fault of the test, ${call} '${path}'`), { code, path });
  };
  const withFault =
    (call: string, path: string, callback: Callback): Callback =>
    (error) => {
      let result = error;
      try {
        check(call, path);
      } catch (fault) {
        result = fault as Error;
      }
      callback(result);
    };
  const guarded = <T extends object>(target: T, pathOf: (args: readonly unknown[]) => string): T =>
    new Proxy(target, {
      get(_, name) {
        const value = Reflect.get(target, name) as unknown;
        if (typeof value !== 'function') return value;
        return (...args: unknown[]): unknown => {
          if (String(name).endsWith('InBackground')) {
            const [callback, ...before] = [...args].reverse() as [Callback, ...unknown[]];
            return Reflect.apply(value, target, [...before.reverse(), withFault(String(name), pathOf(args), callback)]);
          }
          check(name === 'open' && args[1] === 'read' ? 'read' : String(name), pathOf(args));
          const result = Reflect.apply(value, target, args) as unknown;
          return name === 'open' ? guarded(result as FileHandle, () => String(args[0])) : result;
        };
      },
    });
  return {
    fileSystem: guarded(disk, (args) => String(args[0])),
    fail: (code, operation) => {
      failure = { code, operation };
    },
    repair: () => {
      failure = undefined;
    },
  };
}
