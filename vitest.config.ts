import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config';
import { FAILOVER, KERNEL_PARALLEL, suiteOf, testFiles, type Suite } from './test/suites.js';

const ROOT = fileURLToPath(new URL('.', import.meta.url));

/**
 * The tests of pure code and the simulator. They do no I/O, replace no module, and leave no state behind in their
 * process.
 */
const PURE_TEST_PATTERNS = [
  /^test\/(?:config|simulation|mutants|uptime|cli\/setup|companion\/drill|render\/html|drivers\/(?:simulator|scenario))\//,
  /^test\/core\/(?:wire|health|placement|reconfig)\//,
  /^test\/core\/takeover\/(?!.*many-addresses)/,
  /^test\/companion\/notify\/scenarios\./,
];

/**
 * Resolves imports to the output that `npm test` has just compiled. Node runs it much faster than vitest runs the
 * sources, where each use of an import is a function call.
 */
const compiled: Plugin = {
  name: 'compiled',
  enforce: 'pre',
  resolveId(source, importer = '') {
    if (process.env['BATON_COMPILED'] !== '1' || !source.startsWith('.')) return null;
    const path = relative(ROOT, join(dirname(importer), source));
    return /^(?:src|drivers)\/.*\.js$/.test(path) ? join(ROOT, 'dist', path) : null;
  },
};

const filesInSuite = (suite: Suite): string[] => testFiles().filter((path) => suiteOf(path) === suite);
const isPureTest = (path: string): boolean => PURE_TEST_PATTERNS.some((pattern) => pattern.test(path));

/** Returns the vitest projects for test files that can run in parallel. */
function parallel(suite: Suite, files: string[], globalSetup: string[] = []): TestProjectInlineConfiguration[] {
  const shared = { maxWorkers: '100%', sequence: { groupOrder: 0 } };
  return [
    {
      extends: true,
      plugins: [compiled],
      test: {
        ...shared,
        name: `${suite}:computing`,
        include: files.filter(isPureTest),
        globalSetup,
        // Test files share processes, because V8 needs several seconds in each process to optimize the simulator.
        isolate: false,
        server: { deps: { external: [/\/dist\/(?:src|drivers)\//] } },
      },
    },
    {
      extends: true,
      test: { ...shared, name: `${suite}:isolated`, include: files.filter((path) => !isPureTest(path)) },
    },
  ];
}

/** Real daemons have deadlines of milliseconds, so these files run one at a time, after all the others. */
function serial(suite: Suite, files: string[]): TestProjectInlineConfiguration {
  return {
    extends: true,
    test: {
      name: `${suite}:serial`,
      include: files,
      maxWorkers: 1,
      sequence: { groupOrder: 1 },
      // If this variable is set, each daemon and command first reads all certificates, and starts much later than it
      // would on a server.
      env: { NODE_EXTRA_CA_CERTS: '' },
    },
  };
}

// After a plain `su`, root's PATH contains neither /usr/sbin nor /sbin.
const PATH = `${process.env['PATH'] ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`;

export default defineConfig({
  test: {
    env: { PATH },
    testTimeout: 90_000,
    hookTimeout: 90_000,
    pool: 'forks',
    setupFiles: ['test/seed.ts'],
    projects: [
      ...parallel(
        'fast',
        filesInSuite('fast').filter((path) => path !== FAILOVER),
      ),
      serial('fast', [FAILOVER]),
      ...parallel('kernel', KERNEL_PARALLEL),
      serial(
        'kernel',
        filesInSuite('kernel').filter((path) => !KERNEL_PARALLEL.includes(path)),
      ),
      ...parallel('slow', filesInSuite('slow'), ['test/slow-setup.ts']),
    ],
  },
});
