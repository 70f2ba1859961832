/** The part of the output of `baton test` that is about echo requests. */
import type { Connection } from '../echo/connections.js';
import type { Paint } from './paint.js';
import { table } from './table.js';

function result({ answers, largeAnswers, received, count }: Connection, paint: Paint): string {
  if (answers === null) return paint.dim('not tried');
  if (!answers) return paint.bad('silent');
  if (largeAnswers === false) return paint.bad('small only');
  return received < count ? paint.bad(`answers ${received} of ${count}`) : paint.good('answers');
}

export function connectionText(connections: readonly Connection[], paint: Paint): string[] {
  if (connections.length === 0) return ['no target and no address of another node to ping'];
  const rows = connections.map((it) => [
    it.net,
    it.nic,
    it.to,
    it.kind,
    result(it, paint),
    it.meanMs === null ? '' : `${it.meanMs.toFixed(2)} ms`,
  ]);
  const columns = ['NET', 'FROM', 'TO', 'KIND', 'RESULT'].map((title) => ({ title }));
  return [...table([...columns, { title: 'MEAN', align: 'right' }], rows, paint.dim), ...smallOnly(connections)];
}

/** One line a NIC. */
function smallOnly(connections: readonly Connection[]): string[] {
  const poor = connections.filter(({ answers, largeAnswers }) => answers === true && largeAnswers === false);
  const sizes = new Map(poor.map(({ nic, largeBytes }) => [nic, largeBytes]));
  return [...sizes].map(
    ([nic, bytes]) =>
      `small only: packets of ${bytes} bytes out of ${nic} get no answer. Look for a smaller MTU on a switch port or at the other end, and for a bad cable; --size tries another length`,
  );
}
