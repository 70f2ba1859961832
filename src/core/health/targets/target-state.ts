/** Defines the state of the measurement of loss and round-trip time to a ping target. */
import type { Ms } from '../../input.js';
import type { Tally } from '../../wire/link-probe.js';

export interface TargetLatency {
  meanMs: Ms;
  jitterMs: Ms;
  leastMs: Ms;
  lastMs: Ms;
  at: Ms;
  /** The time since which every round trip has exceeded the limit. */
  slowSince: Ms | null;
  /** When one last did. */
  slowAt: Ms;
}

/** `probe` is an ARP request or a neighbor solicitation. */
export type RequestKind = 'echo' | 'train' | 'probe';

export interface Request {
  id: number;
  kind: RequestKind;
  at: Ms;
  isAnswered: boolean;
}

interface ProvenLoss {
  ratio: number;
  /** The time of the last loss that no rate limit explains, and the number of answers since then. */
  lostAt: Ms;
  cleanRun: number;
}

export interface TargetQuality {
  nextId: number;
  /** The requests whose time to be answered has not yet passed, oldest first. */
  open: Request[];
  /** The closed requests of the evidence window, in slices of time. */
  slices: { at: Ms; echo: Tally; probe: Tally }[];
  /** It counts a request as lost only while the loss is proven or the target is silent. */
  total: Tally;
  /** The number of closed requests in a row that were not answered. */
  lostRun: number;
  /** The start times of the last two such runs. */
  lossesAt: Ms[];
  /** It continues while `lossy` is set. */
  test: { since: Ms; trainDueAt: Ms; score: number; lossy: ProvenLoss | null } | null;
  pause: { until: Ms; forMs: Ms };
  latency: TargetLatency | null;
}
