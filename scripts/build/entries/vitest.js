const { vitest } = require('./library.js')('library-vitest');
exports.broker = vitest.broker;
exports.ottla = vitest.ottla;
