// jest's own runner, told to run one file after another.
const { default: Runner } = require(require('./library.js')('library').jestRunnerPath());

module.exports = class SerialRunner extends Runner {
  isSerial = true;
};
