// Prepares the text of a bundle for src/tools/load-bundle.ts.

/** The start of a module. esbuild puts each into an object with one method, which has the module's path as its name. */
const MODULE_START = /\b(__esm|__commonJS)\(\s*\{\s*"([^"*]+)"\s*\(/g;

/**
 * @param {string} path
 * @param {string} text
 */
export function scriptText(path, text) {
  // The text is read as latin1, which is faster.
  if (/[^\0-\x7f]/.test(text)) throw new Error(`${path} is not all ASCII`);
  // import() does not work in such a script. The banner defines importModule for the case that Node loads the file.
  const content = text.replaceAll(/\bimport\("([^"]+)"\)/g, 'importModule("$1")');
  if (/\bimport\((?!specifier\))/.test(content)) throw new Error(`${path} has an import() that cannot be replaced`);
  // V8 makes a hidden class for each name. For the 800 modules of a broker that would take 8 ms.
  return content.replaceAll(MODULE_START, '$1({/*$2*/load(');
}
