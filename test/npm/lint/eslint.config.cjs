// What tools/check-js asks of a new JavaScript file: ESLint's recommended rules, all of them.
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  { linterOptions: { reportUnusedDisableDirectives: 'error' } },
  // Pages run in a browser, and so do the functions that a test hands to one.
  { languageOptions: { globals: globals.browser } },
  {
    files: ['**/test/**', '{bench,demos,examples,harness,tools}/**'],
    languageOptions: { globals: globals.node },
  },
];
