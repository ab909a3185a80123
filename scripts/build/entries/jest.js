const { jest } = require('./library.js')('library-jest');
exports.broker = jest.broker;
exports.ottla = jest.ottla;
