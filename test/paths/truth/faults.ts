/** Describes the faults that a history injects into a link monitor, and what each of them does to the frames. */

export const ROUTER = 'router';

export interface Site {
  /** The switch of each host, as one letter. The router is on switch `a`. */
  switches: string;
  trunks: string[];
  /** Whether the configuration file says which switch each interface is on. */
  namesSwitches?: boolean;
  lacksRouter?: boolean;
}

export type Way = 'in' | 'out' | 'both';

export interface MonitorFault {
  /** The fault in the language of scenarios. */
  text: string;
  effect: 'dead' | 'lossy' | 'slow' | 'daemon';
  kind: 'link' | 'trunk' | 'switch' | 'router' | 'host';
  /** The host, trunk or switch. */
  at: string;
  /** The directed hops that it affects, such as `h01 out`, `a>b` or the switch `a`. */
  hops: string[];
  /** Present if the fault ends by itself. */
  lastsS?: number;
}

export type Step = ({ inject: MonitorFault } | { repair: MonitorFault }) & { forS: number };

export interface History {
  site: Site;
  steps: Step[];
}

export const hostsOf = ({ switches }: Site): string[] =>
  [...switches].map((_, i) => `h${String(i + 1).padStart(2, '0')}`);

/** `at` is a host such as `h01`, or a trunk such as `a-b`. */
function onCable(effect: MonitorFault['effect'], at: string, way: Way, text: (cable: string) => string): MonitorFault {
  const [left, right] = at.split('-');
  const [out, back] = right === undefined ? [`${at} out`, `${at} in`] : [`${left}>${right}`, `${right}>${left}`];
  const hops = { out: [out], in: [back], both: [out, back] }[way];
  return right === undefined
    ? { text: text(`${at}.eth0`), effect, kind: 'link', at, hops }
    : { text: text(at), effect, kind: 'trunk', at, hops };
}

export const slow = (at: string): MonitorFault => onCable('slow', at, 'both', (cable) => `delay 40ms ${cable}`);

export const lossy = (at: string, percent: number, way: Way = 'both'): MonitorFault =>
  onCable('lossy', at, way, (cable) => `loss ${percent}% ${cable}${way === 'both' ? '' : ` ${way}`}`);

/** The link keeps its carrier. */
export const silent = (host: string, way: Way = 'both'): MonitorFault =>
  onCable('dead', host, way, (cable) => `drop ${way} ${cable}`);

export const unplugged = (host: string): MonitorFault => onCable('dead', host, 'both', (cable) => `cut ${cable}`);

export const deadTrunk = (trunk: string): MonitorFault => onCable('dead', trunk, 'both', () => `trunk ${trunk}`);

/** Only the frames from the first switch to the second are lost. */
export const oneWayTrunk = (trunk: string): MonitorFault => onCable('dead', trunk, 'out', () => `drop-trunk ${trunk}`);

export const poweredOff = (host: string): MonitorFault => ({
  ...onCable('dead', host, 'both', () => `power-off ${host}`),
  kind: 'host',
});

export const deadSwitch = (name: string): MonitorFault => ({
  text: `switch-off ${name}`,
  effect: 'dead',
  kind: 'switch',
  at: name,
  hops: [name],
});

export const deadRouter = (): MonitorFault => ({
  ...onCable('dead', ROUTER, 'both', () => `client-off ${ROUTER}`),
  kind: 'router',
});

const onDaemon = (host: string, text: string, lastsS: number): MonitorFault => ({
  text,
  effect: 'daemon',
  kind: 'host',
  at: host,
  hops: [],
  lastsS,
});

export const restart = (host: string): MonitorFault => onDaemon(host, `restart ${host}`, 1);
export const slowRestart = (host: string): MonitorFault => onDaemon(host, `slow-restart ${host} 12s`, 13);
export const pause = (host: string): MonitorFault => onDaemon(host, `freeze-for ${host} 12s`, 13);

export function describeHistory({ site, steps }: History): string {
  const actions = steps.map((step) => ('inject' in step ? step.inject.text : `repair ${step.repair.text}`));
  return `${JSON.stringify(site)}: ${actions.join('; ')}`;
}
