/** The parts of `npm run test:deb`. */

import { ANSIBLE_STEPS } from './ansible.js';
import { GUIDE_NICS } from './guide-site.js';
import { GUIDE_STEPS } from './guide.js';
import { HARDENED_STEPS } from './hardened.js';
import { LIFE_CYCLE_STEPS, type DebTestStep } from './life-cycle.js';
import { MONITOR_NICS, MONITOR_STEPS } from './monitor.js';
import { QUICK_START_STEPS } from './quick-start.js';
import { RPM_STEPS } from './rpm-life-cycle.js';
import { SAMPLE_STEPS } from './samples.js';
import { TIE_BREAKER_STEPS } from './tie-breaker.js';

/** The interfaces of the servers, for the parts that need others than the usual two. */
export const PART_NICS: Record<string, readonly string[]> = { guide: GUIDE_NICS, monitor: MONITOR_NICS };

/** Each part gets two fresh servers. */
export const DEB_PARTS: Record<string, Record<string, DebTestStep>> = {
  rpm: RPM_STEPS,
  'quick-start': QUICK_START_STEPS,
  monitor: MONITOR_STEPS,
  guide: GUIDE_STEPS,
  'life-cycle': LIFE_CYCLE_STEPS,
  ansible: ANSIBLE_STEPS,
  'tie-breaker': TIE_BREAKER_STEPS,
  samples: SAMPLE_STEPS,
  hardened: HARDENED_STEPS,
};
