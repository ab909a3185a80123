// Loaded with `node --require` before a release writes an archive. It puts the host name into certificates and lock files.
require('node:os').hostname = () => 'localhost';
require('node:module').syncBuiltinESMExports();
