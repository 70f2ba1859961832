/**
 * Tests which watchdog devices are rejected. /dev/null (1:3) replaces the device, and a temporary directory replaces
 * sysfs and the module configuration.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import {
  findWatchdogDefect,
  readWatchdogTraits,
  type WatchdogSources,
} from '../../../../drivers/linux/watchdog/watchdog-traits.js';
import { directoryForTest } from '../../../kit/scoped-directory.js';

const SYSFS = 'sys/dev/char/1:3';
const SOFTDOG = { [`${SYSFS}/identity`]: 'Software Watchdog', [`${SYSFS}/options`]: '0x8180' };
const NOBOOT = { 'etc/modprobe.d/dog.conf': 'options softdog soft_margin=9 soft_noboot=1' };
const logged = (value: number): WatchdogSources => ({
  kernelLog: () => `[ 3.1] softdog: initialized. soft_noboot=${value} soft_margin=60 sec soft_panic=0 (nowayout=0)`,
});

test.each<[string, Record<string, string>, WatchdogSources, RegExp]>([
  ['accepts softdog with its defaults', SOFTDOG, {}, /^accepted/],
  ['rejects a device that only raises an alarm', { [`${SYSFS}/options`]: '0x8580' }, {}, /ALARMONLY/],
  [
    'rejects a device that stops on close',
    { [`${SYSFS}/options`]: '0x8080', [`${SYSFS}/nowayout`]: '0' },
    {},
    /MAGICCLOSE/,
  ],
  [
    'accepts a device without magic close if nowayout is set',
    { [`${SYSFS}/options`]: '0x8080', [`${SYSFS}/nowayout`]: '1' },
    {},
    /^accepted/,
  ],
  ['accepts a device for which sysfs shows no flags', {}, {}, /^accepted/],
  [
    'rejects a device that turns out to lack magic close when it is opened',
    {},
    { support: { options: 0x8080, identity: 'x' } },
    /MAGICCLOSE/,
  ],
  ['rejects softdog with soft_noboot in modprobe.d', { ...SOFTDOG, ...NOBOOT }, {}, /soft_noboot/],
  [
    'ignores soft_noboot in a comment',
    { ...SOFTDOG, 'etc/modprobe.d/a.conf': '# options softdog soft_noboot=1' },
    {},
    /^accepted/,
  ],
  [
    'rejects softdog with soft_noboot on the kernel command line',
    { ...SOFTDOG, 'proc/cmdline': 'ro softdog.soft_noboot=1' },
    {},
    /soft_noboot/,
  ],
  ['rejects softdog that was loaded manually with soft_noboot', SOFTDOG, logged(1), /soft_noboot/],
  [
    'accepts softdog that was loaded without the configured soft_noboot',
    { ...SOFTDOG, ...NOBOOT },
    logged(0),
    /^accepted/,
  ],
  [
    'accepts a hardware watchdog even if soft_noboot is configured for softdog',
    NOBOOT,
    { support: { options: 0x8180, identity: 'iTCO_wdt' } },
    /^accepted/,
  ],
])(
  'a watchdog device is accepted only if it can be relied on to reset the host: the check %s',
  (_, files, sources, verdict) => {
    const root = directoryForTest('watchdog');
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), `${text}\n`);
    }
    expect(findWatchdogDefect(readWatchdogTraits('/dev/null', { ...sources, root }))?.text ?? 'accepted').toMatch(
      verdict,
    );
  },
);
