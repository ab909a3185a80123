// Every entry of the library gets its code from here, so a process has one copy of each class. The entries are small files of their
// own, because `import` makes Node search the whole text of a CommonJS file for its exports, which takes 200 ms for the bundle.
if (Number.parseInt(process.versions.node, 10) < 20)
  throw new Error(`ottla needs Node 20 or newer, but this is Node ${process.versions.node}.`);

// A bundler, or a test runner with its own modules and globals such as jest, must load the code in its own way.
const isLoadedByNode = module instanceof require('node:module').Module;
let library;

/** @param {string} use names the cache file, because each use runs and compiles other functions */
module.exports = (use) => {
  library =
    library || (isLoadedByNode ? module.require('./launch.cjs').loadLibrary(use) : require('./library-bundle.js'));
  return library;
};
