// vitest passes its project, and jest its global config.
module.exports = (context) => {
  const { recordJestTimeout, suite } = require('./library.js')('library');
  recordJestTimeout(context);
  return suite.startRun(context);
};
