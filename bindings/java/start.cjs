// The jar starts ottla through this file. It percent-encodes the arguments, because Java would spoil quotes on Windows, and
// letters outside ASCII on a system without a locale.
process.argv.splice(1, Infinity, require.resolve('./bin/ottla'), ...process.argv.slice(2).map(decodeURIComponent));
require('./dist/launch.cjs').launch('ottla');
