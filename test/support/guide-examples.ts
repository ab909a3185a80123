/** The complete examples of the language guides. test/tidy/guide-examples.test.ts checks that none is missing here. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { blocksIn, fileNameOf, readPage } from './doc-pages.ts';

export const EXAMPLES = {
  'node:test': { guide: 'node.md', files: ['orders.test.mjs'] },
  vitest: { guide: 'node.md', files: ['vitest.config.mts', 'orders.spec.ts'] },
  jest: { guide: 'node.md', files: ['jest.config.js', 'orders.spec.js'] },
  pytest: {
    guide: 'python.md',
    files: ['test_first.py', 'shop.yaml', 'test_marker.py', 'test_application.py', 'test_faults.py'],
  },
  'pytest-early-start': { guide: 'python.md', files: ['shop/pyproject.toml', 'shop/test_shop.py'] },
  'python-script': { guide: 'python.md', files: ['script.py'] },
  junit: { guide: 'java.md', files: ['src/test/java/OrdersTest.java'] },
  spring: { guide: 'java.md', files: ['src/test/java/example/BillingTest.java'] },
  go: { guide: 'other-languages.md', files: ['orders_test.go'] },
  rust: { guide: 'other-languages.md', files: ['tests/orders.rs'] },
};

/** Writes the files of an example as the guide prints them. */
export function writeExample(name: keyof typeof EXAMPLES, project: string): void {
  const { guide, files } = EXAMPLES[name];
  const blocks = blocksIn(readPage(`guides/${guide}`));
  for (const file of files) {
    const block = blocks.find(({ code }) => fileNameOf(code) === file);
    if (block === undefined) throw new Error(`${guide} has no file ${file}`);
    mkdirSync(dirname(join(project, file)), { recursive: true });
    writeFileSync(join(project, file), block.code);
  }
}

/** The words of a command that the guide must have. */
export function printedCommand(guide: string, command: string): string[] {
  const page = readPage(`guides/${guide}`);
  if (!page.includes(`\`${command}\``) && !page.includes(` ${command}\n`))
    throw new Error(`${guide} has no command "${command}"`);
  return command.split(' ');
}
