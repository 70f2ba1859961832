import js from '@eslint/js';
import tseslint from 'typescript-eslint';

/** These files start a process that keeps running, or whose streams or descriptors they use while it runs. */
const PROCESS_OWNERS = [
  'drivers/arbiter/disk/disk-client.ts',
  'drivers/keeper/connection.ts',
  'drivers/namespaces/{daemon-process,fuse,host-faults,prober,serial-line,services,shell}.ts',
  'src/cli/setup/local-daemon.ts',
  'src/companion/copy/{child,launch}.ts',
  'src/host/confined-server.ts',
];

/** These files write to the kernel, to a new or append-only file, or to an output that may be a pipe. */
const IN_PLACE_WRITERS = [
  'drivers/keeper/records.ts',
  'drivers/linux/sysctl.ts',
  'drivers/namespaces/{fence-commands,keys,lab,load-faults,programs}.ts',
  'src/cli/commands/scenario/explore.ts',
  'src/cli/report-files.ts',
  'src/companion/main.ts',
  'src/daemon/control/config-requests.ts',
];

const WRITING = ['writeFile', 'writeFileSync', 'copyFile', 'copyFileSync'];

/** Forbids the imports from which a private tool runner or file writer would be built, apart from `allowed`. */
function restrictImports(files, allowed = []) {
  const patterns = [
    {
      regex: '^(node:)?child_process$',
      allowImportNames: ['fork', 'ChildProcess', ...allowed],
      message: 'Run host tools with drivers/host-tool.ts.',
    },
    {
      regex: '^(node:)?fs(/promises)?$',
      importNames: ['default', 'promises', 'rename', 'renameSync', ...WRITING].filter((it) => !allowed.includes(it)),
      message: 'Replace files with src/config/replace-file.ts.',
    },
  ];
  return { files, rules: { 'no-restricted-imports': ['error', { patterns }] } };
}

export default tseslint.config(
  { ignores: ['dist/', 'build/', 'node_modules/', 'coverage/'] },
  js.configs.recommended,
  ...tseslint.configs.recommendedTypeChecked,
  {
    languageOptions: {
      parserOptions: {
        projectService: { allowDefaultProject: ['*.js', 'bin/*.js', 'bin/*.cjs', 'bin/*.mjs', '*.ts'] },
        tsconfigRootDir: import.meta.dirname,
      },
    },
    rules: {
      '@typescript-eslint/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/no-unused-vars': [
        'error',
        { argsIgnorePattern: '^_', caughtErrors: 'none', ignoreRestSiblings: true },
      ],
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
      '@typescript-eslint/require-await': 'off',
    },
  },
  restrictImports(['{src,drivers}/**/*.ts']),
  restrictImports(PROCESS_OWNERS, ['spawn']),
  restrictImports(IN_PLACE_WRITERS, WRITING),
  restrictImports(['drivers/host-tool.ts'], ['spawn', 'spawnSync', 'SpawnSyncOptions']),
  restrictImports(['src/config/replace-file.ts'], ['default']),
  {
    files: ['**/*.js', '**/*.cjs', '**/*.mjs'],
    extends: [tseslint.configs.disableTypeChecked],
    languageOptions: { globals: { process: 'readonly', console: 'readonly', URL: 'readonly', setTimeout: 'readonly' } },
  },
  {
    files: ['**/*.cjs', 'bin/*.js'],
    languageOptions: { sourceType: 'commonjs', globals: { __dirname: 'readonly' } },
    rules: { '@typescript-eslint/no-require-imports': 'off' },
  },
);
