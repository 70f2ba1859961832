/** Warns if batond renews its lease with nftables transactions, because the packets that it prefers do not work (rule G9). */

import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import { checkAuditLog } from '../../host/audit-log.js';
import type { Diagnosis } from './diagnosis.js';

export async function diagnoseRenewal({ renewalProblem }: DaemonStatus): Promise<Diagnosis[]> {
  if (renewalProblem === undefined) return [];
  const text = `batond renews its lease with nftables transactions, so loading a very large firewall can cause an outage. It cannot use packets on lo instead: ${renewalProblem}`;
  const fix =
    'Make sure that lo is up, that no filter or queue on lo holds frames back, and that the kernel is Linux 5.10 or later. batond tries again within a minute.';
  return [{ what: 'renewal-by-transactions', severity: 'warning', text, fix }, ...(await checkAuditLog())];
}
