/** The parts of `npm run test:deb`. */
import { ANSIBLE_STEPS } from './ansible.js';
import { LIFE_CYCLE_STEPS, type DebTestStep } from './life-cycle.js';
import { QUICK_START_STEPS } from './quick-start.js';
import { RPM_STEPS } from './rpm-life-cycle.js';
import { SAMPLE_STEPS } from './samples.js';
import { TIE_BREAKER_STEPS } from './tie-breaker.js';

/** Each part gets two fresh servers. */
export const DEB_PARTS: Record<string, Record<string, DebTestStep>> = {
  rpm: RPM_STEPS,
  'quick-start': QUICK_START_STEPS,
  'life-cycle': LIFE_CYCLE_STEPS,
  ansible: ANSIBLE_STEPS,
  'tie-breaker': TIE_BREAKER_STEPS,
  samples: SAMPLE_STEPS,
};
