module.exports = () => {
  const { raiseJestTimeout, suite } = require('./library.js')('library-test-file');
  raiseJestTimeout(require('@jest/globals').jest);
  return suite.prepareFile(globalThis.OTTLA_SUITE_PROJECT ?? '');
};
