/** Defines what the lanes of a node are drawn from. */

import type { Ms } from '../../base/time.js';
import type { JournalEntry } from '../../core/status.js';

export type NodeLogEntry = JournalEntry & { node: string };

export interface DaemonDowntimePeriod {
  node: string;
  fromMs: Ms;
  toMs: Ms;
  text: 'no power' | 'daemon killed' | 'daemon stopped' | 'daemon restarts' | 'daemon frozen' | 'nothing recorded';
}
