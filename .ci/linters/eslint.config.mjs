import js from '@eslint/js';
import globals from 'globals';

export default [
  // Includes scripts without a suffix.
  { files: ['**/!(*.*)'] },
  js.configs.recommended,
  { rules: { eqeqeq: ['error', 'smart'], 'no-var': 'error', 'prefer-const': 'error', 'max-len': ['error', { code: 140 }] } },
  // The web UI consists of browser modules. All other files run in Node.js.
  { files: ['src/Daemon/Ui/**'], languageOptions: { globals: globals.browser } },
  { ignores: ['src/Daemon/Ui/**'], languageOptions: { globals: globals.node } },
];
