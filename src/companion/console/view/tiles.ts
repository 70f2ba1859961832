/** The tiles below the banner: whether the services are up, whether they could fail over, and when they last did. */

import type { NodeStatus } from '../../../core/status.js';
import { isNodeOnline } from '../../../render/alarm/heard.js';
import { networksDown, type ServiceState } from '../../../render/alarm/service-state.js';
import { markup, type MarkupContent, type Markup } from '../../../render/html/markup.js';
import type { ConsoleSnapshot, DisplayState } from '../snapshot.js';
import { statusIcon, elapsedTime } from './widgets.js';

/** Above this number, a tile counts the names in its note instead of listing them. */
const NAMES_MAX = 2;

export function summaryTilesView(snapshot: ConsoleSnapshot, services: readonly ServiceState[]): Markup {
  const { status } = snapshot.daemon;
  const first =
    services.length === 0 ? interfaceTiles(status) : [servicesTile(services), standbysTile(snapshot, services)];
  return markup`${first}${nodesTile(snapshot)}${failoverTile(snapshot)}`;
}

function tile(name: string, tone: DisplayState['tone'] | null, value: MarkupContent, note: string): Markup {
  return markup`<div><dt>${name}</dt><dd>${tone === null ? null : statusIcon(tone)}<span>${value}</span><small>${note}</small></dd></div>`;
}

/** Returns for example "down: web", or an empty string if there are no names. */
function listed(state: string, names: readonly string[]): string {
  if (names.length === 0) return '';
  return names.length > NAMES_MAX ? `${names.length} ${state}` : `${state}: ${names.join(', ')}`;
}

function servicesTile(services: readonly ServiceState[]): Markup {
  const named = (state: ServiceState['state']): string[] =>
    services.filter((one) => one.state === state).map(({ name }) => name);
  const up = named('up').length + named('degraded').length;
  const severities = services.map(({ severity }) => severity);
  const defaultTone = up === services.length ? 'good' : 'quiet';
  const tone = severities.includes('critical') ? 'bad' : severities.includes('warning') ? 'warn' : defaultTone;
  const notes = (['down', 'unknown', 'degraded', 'stopped'] as const).map((state) => listed(state, named(state)));
  return tile('Services up', tone, `${up} of ${services.length}`, notes.filter(Boolean).join('; '));
}

/** Counts the packages that have a healthy standby node, among those that should be running and have a second node. */
function standbysTile({ cluster, daemon: { status } }: ConsoleSnapshot, services: readonly ServiceState[]): Markup {
  const wanted = status.packages.filter(({ name, ready }) => {
    const { state } = services.find((one) => one.name === name)!;
    const hasSecondNode = (cluster.packages.find((pkg) => pkg.name === name)?.nodes.length ?? 0) > 1;
    return ready !== undefined || (hasSecondNode && (state === 'down' || state === 'unknown'));
  });
  if (wanted.length === 0) return tile('Standbys ready', null, 'none', '');
  const lacking = wanted.filter(({ ready }) => !ready?.ok || ready.why.length > 0).map(({ name }) => name);
  const value = `${wanted.length - lacking.length} of ${wanted.length}`;
  return tile('Standbys ready', lacking.length === 0 ? 'good' : 'warn', value, listed('not ready', lacking));
}

/**
 * Returns the tiles for a cluster without packages. There the service consists of the node's own addresses, and the
 * redundancy comes from standby interfaces.
 */
function interfaceTiles(status: NodeStatus): Markup[] {
  const { nets, nics } = status;
  const down = networksDown(status);
  const spare = nics.filter(({ name }) => !nets.some(({ carrier }) => carrier === name));
  const lacking = spare.filter(({ health, ready }) => health !== 'up' || ready?.ok === false).map(({ name }) => name);
  const up = `${nets.length - down.length} of ${nets.length}`;
  const ready = spare.length === 0 ? 'none' : `${spare.length - lacking.length} of ${spare.length}`;
  const tone = spare.length === 0 ? null : lacking.length === 0 ? 'good' : 'warn';
  return [
    tile('Networks up', down.length === 0 ? 'good' : 'bad', up, listed('down', down)),
    tile('Standby interfaces ready', tone, ready, listed('not ready', lacking)),
  ];
}

function nodesTile({ cluster, daemon: { status } }: ConsoleSnapshot): Markup {
  const offline = cluster.nodes.map(({ name }) => name).filter((name) => !isNodeOnline(status, name));
  const arbiter = status.membership?.arbiter;
  const notes = [
    status.membership?.quorum === false && 'no quorum',
    listed('not online', offline),
    arbiter && `arbiter ${arbiter.reachable ? 'reachable' : 'unreachable'}`,
  ];
  const isHealthy = offline.length === 0 && arbiter?.reachable !== false && status.membership?.quorum !== false;
  const value = `${cluster.nodes.length - offline.length} of ${cluster.nodes.length}`;
  return tile('Nodes online', isHealthy ? 'good' : 'warn', value, notes.filter(Boolean).join('; '));
}

function failoverTile({ failover }: ConsoleSnapshot): Markup {
  if (failover === null) return tile('Last failover', null, 'none', 'in the recent logs');
  return tile('Last failover', null, markup`${elapsedTime(failover.at)} ago`, failover.text);
}
