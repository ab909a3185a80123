// Replaces @inquirer/external-editor in the bundle. No command has an editor prompt, and its character set tables take 540 KB.
export function editAsync() {
  throw new Error('the editor prompt of inquirer is not bundled; see scripts/build.mjs');
}
