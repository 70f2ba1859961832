import { expect, test } from 'vitest';
import { programPathOnThisHost } from '../../../drivers/agent/program-path.js';

test.each([
  ['Debian', '/bin/fuser', ['/bin/fuser', '/usr/sbin/fuser'], '/bin/fuser'],
  ['Red Hat', '/bin/fuser', ['/usr/sbin/fuser'], '/usr/sbin/fuser'],
  ['a host without psmisc', '/bin/fuser', [], '/bin/fuser'],
  ['a host that has a namesake', '/bin/nginx', ['/usr/sbin/nginx'], '/bin/nginx'],
])('on %s, the path of %s', (_, program, files: string[], path) =>
  expect(programPathOnThisHost(program, (it) => files.includes(it))).toBe(path),
);
