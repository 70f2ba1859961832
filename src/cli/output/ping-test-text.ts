/** Formats the results of the ping tests in `baton test`. */

import type { Colorizer } from '../../render/text/colors.js';
import { formatTable } from '../../render/text/table.js';
import type { PingTestResult } from '../echo/ping-tests.js';

function result({ answers, largeAnswers, received, count }: PingTestResult, paint: Colorizer): string {
  if (answers === null) return paint.dim('not tried');
  if (!answers) return paint.bad('no reply');
  if (largeAnswers === false) return paint.bad('small packets only');
  return received < count ? paint.bad(`answers ${received} of ${count}`) : paint.good('answers');
}

export function pingTestText(connections: readonly PingTestResult[], paint: Colorizer): string[] {
  if (connections.length === 0) {
    return ['There is nothing to ping: the configuration has no ping target and no address of another node.'];
  }
  const rows = connections.map((it) => [
    it.net,
    it.nic,
    it.to,
    it.kind,
    result(it, paint),
    it.meanMs === null ? '' : `${it.meanMs.toFixed(2)} ms`,
  ]);
  const columns = ['NETWORK', 'FROM', 'TO', 'KIND', 'RESULT'].map((title) => ({ title }));
  return [...formatTable([...columns, { title: 'MEAN', align: 'right' }], rows, paint.dim), ...mtuHints(connections)];
}

/** Returns one hint for each NIC on which only small packets were answered. */
function mtuHints(connections: readonly PingTestResult[]): string[] {
  const poor = connections.filter(({ answers, largeAnswers }) => answers === true && largeAnswers === false);
  const sizes = new Map(poor.map(({ nic, largeBytes }) => [nic, largeBytes]));
  return [...sizes].map(
    ([nic, bytes]) =>
      `Packets of ${bytes} bytes sent from ${nic} get no reply, although small packets do. Look for a smaller MTU on a switch port or at the other end, or for a bad cable. Use --size to try another packet size.`,
  );
}
