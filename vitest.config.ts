import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig, type Plugin } from 'vitest/config';

const ROOT = fileURLToPath(new URL('.', import.meta.url));

/** Pure code and the simulator: these tests only compute, mock no module, and leave nothing behind in their process. */
const COMPUTING = [
  'test/{change,config,drill,first-file,frame,health,mutants,package,practice,report}/**/*.test.ts',
  'test/takeover/**/!(many-addresses).test.ts',
  'test/drivers/simulator/**/*.test.ts',
  'test/notify/scenarios.test.ts',
];

/** `npm test` has just compiled. Node runs that much faster than vitest runs the sources, where each use of an import is a call. */
const compiled: Plugin = {
  name: 'compiled',
  enforce: 'pre',
  resolveId(source, importer = '') {
    if (process.env['BATON_COMPILED'] !== '1' || !source.startsWith('.')) return null;
    const path = relative(ROOT, join(dirname(importer), source));
    return /^(?:src|drivers)\/.*\.js$/.test(path) ? join(ROOT, 'dist', path) : null;
  },
};

const ON_THE_MACHINE = [
  'test/cli/{commands,interruption}.test.ts',
  'test/daemon/**/*.test.ts',
  'test/drivers/{arbiter,linux,namespaces}/**/*.test.ts',
  'test/**/*-kernel.test.ts',
];

// After a plain `su` root has neither.
const PATH = `${process.env['PATH'] ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`;

export default defineConfig({
  test: {
    env: { PATH },
    testTimeout: 90_000,
    hookTimeout: 90_000,
    pool: 'forks',
    projects: [
      {
        extends: true,
        plugins: [compiled],
        test: {
          name: 'computing',
          include: COMPUTING,
          exclude: ON_THE_MACHINE,
          // V8 takes some seconds to optimize the simulator, once for each process.
          isolate: false,
          server: { deps: { external: [/\/dist\/(?:src|drivers)\//] } },
          maxWorkers: '100%',
          sequence: { groupOrder: 0 },
        },
      },
      {
        extends: true,
        test: {
          name: 'memory',
          include: ['test/**/*.test.ts'],
          exclude: [...ON_THE_MACHINE, ...COMPUTING],
          maxWorkers: '100%',
          sequence: { groupOrder: 0 },
        },
      },
      // Sockets, namespaces and daemons with clocks of milliseconds: one file at a time, and no computation beside it.
      {
        extends: true,
        test: {
          name: 'machine',
          include: ON_THE_MACHINE,
          maxWorkers: 1,
          sequence: { groupOrder: 1 },
          // Where it is set, each daemon and command reads all certificates first, and starts much later than on a server.
          env: { NODE_EXTRA_CA_CERTS: '' },
        },
      },
    ],
  },
});
