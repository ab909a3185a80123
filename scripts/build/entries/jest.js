// jest declares the name `jest` in every file that it loads.
const { broker, ottla } = require('./library.js')('library-jest').jest;
exports.broker = broker;
exports.ottla = ottla;
