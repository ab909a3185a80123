import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './project.mjs';

/** Writes one declaration file for each entry of the package. It has only the exported types. */
export async function writeTypes() {
  const { generateDtsBundle } = await import('dts-bundle-generator');
  const config = join(root, 'tsconfig.types.json');
  execFileSync(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-p', config], {
    cwd: root,
    stdio: 'inherit',
  });
  const entries = { index: 'index', vitest: 'testing/setups/vitest', jest: 'testing/setups/jest' };
  const output = { noBanner: true, exportReferencedTypes: false };
  const texts = generateDtsBundle(
    Object.values(entries).map((source) => ({ filePath: join(root, `dist/types/${source}.d.ts`), output })),
    { preferredConfigPath: config },
  );
  // Symbol.asyncDispose is in the library of TypeScript 5.2. This declares it for older versions, and for projects without
  // that library.
  const symbols =
    'declare global {\n\tinterface SymbolConstructor {\n\t\treadonly asyncDispose: unique symbol;\n\t}\n}\n';
  for (const [i, name] of Object.keys(entries).entries()) {
    const text = texts[i] ?? '';
    writeFileSync(join(root, `dist/${name}.d.ts`), text.includes('asyncDispose') ? `${text}\n${symbols}` : text);
  }
  rmSync(join(root, 'dist/types'), { recursive: true });
}
