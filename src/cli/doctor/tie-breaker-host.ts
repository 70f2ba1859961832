/** Diagnoses a host that is only a tie-breaker. It has credentials and a service, but no configuration file. */

import { KeyError } from '../../config/key.js';
import { DEFAULT_CREDENTIALS_PATH, readCredentials } from '../../config/tie-breaker-credentials.js';
import { hasSystemd, succeeds } from '../cutover/system.js';
import type { Diagnosis } from './diagnosis.js';

export async function diagnoseTieBreakerHost(): Promise<Diagnosis[]> {
  const what = 'tie-breaker';
  let cluster: string;
  try {
    ({ cluster } = readCredentials(DEFAULT_CREDENTIALS_PATH));
  } catch (error) {
    if (!(error instanceof KeyError)) throw error;
    const { problem: text, fix = 'Run the command as root.' } = error;
    return [{ what, severity: 'error', text, fix }];
  }
  const role: Diagnosis = {
    what,
    severity: 'note',
    text: `this host is the tie-breaker of cluster ${cluster}, so it needs neither the configuration file nor batond`,
    fix: 'To check that the nodes reach the tie-breaker, run on each node: baton doctor',
  };
  if (!hasSystemd() || (await succeeds('systemctl', 'is-active', 'baton-tie-breaker'))) return [role];
  const fix = 'Read "journalctl -u baton-tie-breaker", then run: systemctl enable --now baton-tie-breaker';
  return [{ what, severity: 'error', text: 'baton-tie-breaker.service is not running', fix }, role];
}
