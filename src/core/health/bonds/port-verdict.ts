/** Changes the verdict on a port of a bond, and logs the beginning and the end of a failure. */

import type { Ms } from '../../../base/time.js';
import type { PortVerdict } from '../../reporting/bond-status.js';
import { logEvent, recordDecision } from '../../reporting/journal.js';
import type { BondedNic } from '../interfaces/nic-state.js';
import type { HealthContext } from '../state.js';
import type { PortState } from './state.js';

const labelOf = ({ health, reason }: PortVerdict): string => (health === 'failed' ? `failed ${reason}` : health);

export function setPortVerdict(context: HealthContext, nic: BondedNic, port: PortState, verdict: PortVerdict): void {
  const before = port.verdict;
  port.verdict = verdict;
  delete port.pending;
  const [from, to] = [labelOf(before), labelOf(verdict)];
  if (from === to || (before.health !== 'failed' && verdict.health !== 'failed')) return;
  const evidence = { port: port.name, bond: nic.bond.observed.name };
  logEvent(context, { event: 'port-health', net: nic.net, nic: nic.nic, from, to, cause: 'port-tested', evidence });
  recordDecision(context, nic.nic, `port ${port.name} changed from ${from} to ${to}`, 'port-tested', evidence);
}

/**
 * A failure, and the recovery from it, must last for `settleMs`, because the evidence of several ports and nodes arrives at
 * different times. A null finding means that there is no evidence, which never clears a failure.
 */
export function applyPortFinding(
  context: HealthContext,
  nic: BondedNic,
  port: PortState,
  finding: PortVerdict | null,
  settleMs: Ms,
): void {
  const { now } = context;
  const hasFailed = port.verdict.health === 'failed';
  if (finding === null) return setPortVerdict(context, nic, port, hasFailed ? port.verdict : { health: 'untested' });
  if (!hasFailed && finding.health !== 'failed') return setPortVerdict(context, nic, port, finding);
  if (port.pending?.finding.health !== finding.health) port.pending = { finding, since: now };
  if (now - port.pending.since >= settleMs) setPortVerdict(context, nic, port, finding);
}
