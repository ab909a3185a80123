module.exports = () => require('./library.js')('library').suite.endRun();
