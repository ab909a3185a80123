import library from './library.js';

await library('library-test-file').suite.prepareFile();
