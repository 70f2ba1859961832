import { afterEach, expect, test, vi } from 'vitest';
import type { NotifyDestination } from '../../../src/base/model/notification.js';
import { describeDeliveryError } from '../../../src/companion/notify/failure-text.js';

const PROXY = 'http://me:secret@proxy.invalid:3128';

afterEach(() => void vi.unstubAllEnvs());

test.each([
  { why: 'only the environment has a proxy', isMentioned: true },
  { why: 'the environment has none', inEnvironment: '', isMentioned: false },
  { why: 'the webhook has its own', proxy: PROXY, isMentioned: false },
  { why: 'mail cannot use one', kind: 'mail', isMentioned: false },
  { why: 'the name was resolved', syscall: 'connect', isMentioned: false },
])('the proxy key is mentioned ($isMentioned) if $why', (row) => {
  const { kind = 'webhook', proxy, inEnvironment = PROXY, syscall = 'getaddrinfo' } = row;
  for (const name of Object.keys(process.env).filter((it) => /_proxy$/i.test(it))) vi.stubEnv(name, '');
  vi.stubEnv('https_proxy', inEnvironment);
  const text = describeDeliveryError(
    { kind, proxy } as NotifyDestination,
    Object.assign(new Error('failed'), { syscall }),
  );
  expect(text.includes('"proxy"')).toBe(row.isMentioned);
  expect(text).not.toContain('secret');
});

test('an expired certificate gets no advice about authorities', () => {
  const error = Object.assign(new Error('certificate has expired'), { code: 'CERT_HAS_EXPIRED' });
  expect(describeDeliveryError({ kind: 'webhook' } as NotifyDestination, error)).toBe(error.message);
});
