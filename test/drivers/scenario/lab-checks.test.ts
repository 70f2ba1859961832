import { expect, test } from 'vitest';
import { servedPort, standInForCheck } from '../../../drivers/scenario/lab-checks.js';

test.each([
  [{ tcp: '80' }, '80'],
  [{ http: 'http://127.0.0.1:80/health' }, '80'],
  [{ http: 'http://127.0.0.1/health' }, undefined],
  [{ http: 'http://127.0.0.2:80/health' }, undefined],
  [{ tcp: 'localhost:80' }, undefined],
])('the lab answers the inline check %j on port %s, and always answers its stand-in', (check, port) => {
  expect(servedPort(check)).toBe(port);
  expect(servedPort(standInForCheck(check, 'web 1', new Map())!)).toBe('80');
});
