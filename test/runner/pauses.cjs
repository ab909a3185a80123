// Preloaded through NODE_OPTIONS, this blocks each Node process at random moments, as a busy machine does. See test/README.md.
const { setTimeout } = require('node:timers');

const PAUSE_MS = 1200;
const MEAN_INTERVAL_MS = 5000;

function pauseLater() {
  const pause = () => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS);
    pauseLater();
  };
  setTimeout(pause, Math.random() * 2 * MEAN_INTERVAL_MS).unref();
}
pauseLater();
