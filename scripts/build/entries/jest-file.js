module.exports = () =>
  require('./library.js')('library-test-file').suite.prepareFile(globalThis.OTTLA_SUITE_PROJECT ?? '');
