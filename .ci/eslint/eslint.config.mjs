import js from '@eslint/js';
import globals from 'globals';

const dashboard = 'src/ActorBroker.Server/Web/Dashboard/assets/**/*.js';

export default [
  // .ci/lint chooses the files, including scripts without an extension.
  { files: [() => true], ...js.configs.recommended },
  { files: [dashboard], languageOptions: { globals: globals.browser } },
  { ignores: [dashboard], languageOptions: { globals: globals.node } },
];
