/** The journal's `service` lines: whether a package is served anywhere in the cluster, as far as this node can tell. */
import type { Ms } from '../input.js';
import type { JournalEntry } from '../status.js';

/** The `from` and `to` of such a line. `halted` is by an operator's will; `halting`, `starting` and `down` are an outage. */
export type Phase = 'served' | 'halting' | 'starting' | 'down' | 'halted' | 'unknown';

export type ServiceEvidence = {
  /** It began so long before the line was written. */
  agoMs?: Ms;
  /** Of the placement that is served. */
  epoch?: string;
  /** The holder fell silent. It may have served on, as it does while its daemon restarts. */
  unheard?: true;
  /** Only a heartbeat told of it, so it may have begun up to one heartbeat earlier. */
  byBeat?: true;
  text?: string;
};

/** `peer` is the node that serves, also if that is this one. */
export interface ServiceEntry extends JournalEntry {
  event: 'service';
  package: string;
  to: Phase;
  evidence: ServiceEvidence;
}

export function isService<Entry extends JournalEntry>(entry: Entry): entry is Entry & ServiceEntry {
  return entry.event === 'service' && entry.package !== undefined && entry.evidence !== undefined;
}

export function isOut(phase: Phase): boolean {
  return phase === 'halting' || phase === 'starting' || phase === 'down';
}

/** On the clock of `at`. */
export function beganAt({ at, evidence }: ServiceEntry): Ms {
  return at - (evidence.agoMs ?? 0);
}

/** Lengths are told to a tenth of a millisecond. */
export const rounded = (ms: Ms): Ms => Math.round(ms * 10) / 10;
