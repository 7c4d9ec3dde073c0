// What tools/check-js asks of a new JavaScript file: ESLint's recommended rules, all of them.
// TypeScript also gets those of typescript-eslint and of React's hooks.
const js = require('@eslint/js');
const globals = require('globals');
const hooks = require('eslint-plugin-react-hooks');
const typescript = require('typescript-eslint');

module.exports = [
  js.configs.recommended,
  { linterOptions: { reportUnusedDisableDirectives: 'error' } },
  // Pages run in a browser, and so do the functions that a test hands to one.
  { languageOptions: { globals: globals.browser } },
  {
    files: ['**/test/**', '{bench,demos,examples,harness,tools}/**'],
    languageOptions: { globals: globals.node },
  },
  ...[...typescript.configs.recommended, hooks.configs.flat.recommended].map((config) => ({ ...config, files: ['**/*.{ts,tsx}'] })),
];
