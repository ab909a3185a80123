// Loaded with `node --require` before a command that opens an archive. ottla takes the time of day from `Date.now`.
const { now } = Date;
const shiftMs = Number(process.env['ARCHIVE_CLOCK_SHIFT_MS']);
Date.now = () => now() + shiftMs;
