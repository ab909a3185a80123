// The jar starts ottla through this file, often with the Node of a Linux distribution. So even a very old Node can read it.
if (parseInt(process.versions.node, 10) < 20) {
  console.error('ottla needs Node 20 or newer, but this is Node ' + process.versions.node + '.');
  console.error('Its path is ' + process.execPath + '. Set OTTLA_NODE to the path of a newer one, or unset it and put that first in PATH.');
  process.exit(1);
}
// The jar percent-encodes the arguments, because Java would spoil quotes on Windows, and letters outside ASCII on a system without a locale.
process.argv = [process.argv[0], require.resolve('./bin/ottla')].concat(process.argv.slice(2).map(decodeURIComponent));
require('./dist/launch.cjs').launch('ottla');
