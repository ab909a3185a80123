module.exports = () => {
  const { jestTimeoutMs, suite } = require('./library.js')('library-test-file');
  const timeoutMs = jestTimeoutMs();
  if (timeoutMs !== undefined) require('@jest/globals').jest.setTimeout(timeoutMs);
  return suite.prepareFile(globalThis.OTTLA_SUITE_PROJECT ?? '');
};
