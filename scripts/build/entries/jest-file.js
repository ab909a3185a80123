module.exports = () => require('./library.js')('library-test-file').suite.prepareFile();
