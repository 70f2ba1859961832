/** Presents the faults of dead paths as the `suspicions` in the JSON output of `baton links --matrix` and `baton test`. */

import type { LinkFaultStatus } from '../../core/reporting/link-status.js';
import { faultSentence } from './fault-text.js';

export interface SuspectedFault {
  what: 'node' | 'silent' | 'deaf' | 'mute' | 'switch' | 'trunk' | 'trunk-one-way' | 'one-way' | 'nothing-heard';
  /** The NICs that the fault concerns. */
  nics: string[];
  text: string;
}

const NIC_FAULTS = { both: 'silent', receives: 'deaf', sends: 'mute' } as const;

/** `nics` lists all NICs of the network. Returns null for a fault that has no such form. */
export function suspicionOf(fault: LinkFaultStatus, nics: string[]): SuspectedFault | null {
  if (fault.state !== 'dead') return null;
  const text = faultSentence(fault);
  switch (fault.kind) {
    case 'interface': {
      const other = fault.alternatives?.find((it) => it.kind === 'interface');
      if (other === undefined || fault.direction === 'both') {
        return { what: NIC_FAULTS[fault.direction], nics: [fault.nic], text };
      }
      return {
        what: 'one-way',
        nics: fault.direction === 'sends' ? [fault.nic, other.nic] : [other.nic, fault.nic],
        text,
      };
    }
    case 'trunk':
      return { what: fault.failsFrom === undefined ? 'trunk' : 'trunk-one-way', nics, text };
    case 'switch':
    case 'node':
      return { what: fault.kind, nics: fault.nics, text };
    case 'network':
      return { what: 'nothing-heard', nics, text };
    case 'path':
      return { what: 'one-way', nics: [fault.from, fault.to], text };
    case 'target':
      return null;
  }
}
