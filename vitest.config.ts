import { defineConfig } from 'vitest/config';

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
        test: {
          name: 'memory',
          include: ['test/**/*.test.ts'],
          exclude: ON_THE_MACHINE,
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
