import { expect, test } from 'vitest';
import { checkedUnit } from '../../../../src/core/health/checks/checked-unit.js';

test.each([
  [['/bin/systemctl', 'is-active', '--quiet', 'haproxy'], { unit: 'haproxy', isGuess: false }],
  [['/bin/sh', '-c', 'systemctl -q is-active pg@15.service'], { unit: 'pg@15.service', isGuess: false }],
  [['/usr/bin/killall', '-0', 'nginx'], { unit: 'nginx', isGuess: true }],
  [['/bin/sh', '-c', '! systemctl is-active backup'], null],
  [['/bin/sh', '-c', 'systemctl is-active a && test -e /b'], null],
  [['/usr/local/bin/check', 'password'], null],
])('the unit of the check %j is %j', (command, unit) => {
  expect(checkedUnit({ kind: 'command', command })).toEqual(unit);
});
