const hooks = require('@jest/globals');

const { suite } = require('./library.js')('library-test-file');
const currentTest = () => ({ name: hooks.expect.getState().currentTestName });
suite.restoreEachTest({ ...hooks, currentTest });
