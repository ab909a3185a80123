module.exports = (project) => require('./library.js')('library').suite.startRun(project);
