/**
 * Does this node still reach anybody beyond its routers? It is said when a default route that it had is on no NIC any more, and
 * when the routers of those that it has are targets and answer none of its NICs. Either may be somebody's wish or beyond what can
 * be mended here; clients elsewhere are cut off all the same. What a daemon does not find at its start it takes for meant.
 */
import type { Ms, NicObservation, Route } from '../input.js';
import { clear, raise } from '../journal.js';
import { netOf } from './bridged.js';
import { computedOnce } from '../computed-once.js';
import { answers } from './target.js';
import type { Context, Moment } from './state.js';

/** By then a switch is done, and what went with a link is put back. */
const TOLD_AFTER: Ms = 5000;
const MAIN_TABLE = 254;
const UNICAST = 1;

interface Way {
  /** Family and table: each has default routes of its own. */
  key: string;
  nic: string;
  gateway: string | undefined;
}

const waysOver = computedOnce(({ nic, routes }: NicObservation): readonly Way[] =>
  routes.filter(isDefault).map(({ family, table, gateway, nextHops }) => {
    const leg = nextHops?.find((hop) => hop.nic === nic);
    return { key: `${family} ${table}`, nic, gateway: gateway ?? leg?.gateway };
  }),
);

function isDefault({ destination, type }: Route): boolean {
  return type === UNICAST && (destination === '0.0.0.0/0' || destination === '::/0');
}

/** One look, at each poll. */
export function reviewWaysOut(context: Context): void {
  const { world, state } = context;
  const found: Record<string, Way[]> = {};
  for (const nic in world.host) for (const way of waysOver(world.host[nic]!)) (found[way.key] ??= []).push(way);
  for (const key in found) state.waysOut[key] ??= { via: [], since: null };
  for (const key in state.waysOut) review(context, key, found[key] ?? []);
}

function review(context: Context, key: string, ways: readonly Way[]): void {
  const { state, now } = context;
  const known = state.waysOut[key]!;
  if (ways.length > 0) known.via = [...new Set(ways.flatMap(({ gateway }) => gateway ?? []))].sort();
  const isLost = ways.length === 0;
  const leads = !isLost && !ways.every((way) => isSilent(context, way));
  known.since = leads ? null : (known.since ?? now);
  const about = `no-way-out ${key}`;
  if (known.since === null) return clear(context, about);
  if (now - known.since < TOLD_AFTER) return;
  const via = known.via.length === 0 ? '' : ` via ${known.via.join(', ')}`;
  const why = isLost
    ? `${nameOf(key)}${via} is gone from all NICs of the cluster file; if that is meant, restart batond`
    : `no router of ${nameOf(key)}${via} answers`;
  raise(context, about, 'no-way-out', `nobody beyond the router is reached: ${why}`);
}

function nameOf(key: string): string {
  const [family, table] = key.split(' ');
  const where = Number(table) === MAIN_TABLE ? '' : ` of table ${table}`;
  return `the IPv${family} default route${where}`;
}

/** Its router is a target, and answers none of the NICs that could hear it. */
function isSilent({ world, state }: Moment, { nic, gateway }: Way): boolean {
  const net = state.nics[nic] && state.nets[state.nics[nic].net];
  if (!net || !netOf(world, net.name).targets.some(({ address }) => address === gateway)) return false;
  const lit = net.nics.flatMap((name) => (state.nics[name]!.link === 'up' ? state.nics[name]! : []));
  const asked = lit.flatMap(({ targets }) => targets[gateway ?? ''] ?? []);
  return lit.length > 0 && !asked.some((target) => answers(world, target));
}
