/** What `baton status`, `links` and `why` show of the cluster: nodes, paths, packages. */
import type { DaemonStatus } from '../../client/document.js';
import type {
  Alarm,
  MembershipStatus,
  NodeStatus,
  PackageStatus,
  PathStatus,
  PeerStatus,
  ProgramStatus,
} from '../../status.js';
import type { Paint } from './paint.js';
import { nodeStates, stillnessTexts, strandedText, type NodeDocument } from './status-document.js';
import { isAbout } from './subject.js';
import { table } from './table.js';
import { plural, span } from './words.js';

/** Empty for a node that stands alone. */
export function clusterText(daemon: DaemonStatus, paint: Paint): string[] {
  const { status } = daemon;
  const lines: string[] = [];
  if (status.membership !== null) lines.push(...membershipText(status, status.membership, paint));
  if (status.peers.length > 0) lines.push('', ...nodeTable(status, paint));
  if (status.packages.length > 0) lines.push('', ...packageTable(status, paint));
  lines.push(...stillnessTexts(status).map((text) => paint.warn(text)));
  return lines;
}

function membershipText({ gate }: NodeStatus, membership: MembershipStatus, paint: Paint): string[] {
  const { coordinator, term, quorum, waiting, committed, leaseLeftMs, arbiter } = membership;
  const why = waiting === undefined ? '' : `: ${waiting}`;
  const who = coordinator === null ? paint.bad('no coordinator') : `coordinator ${paint.bold(coordinator)}`;
  const lease = leaseLeftMs === null ? paint.warn('no lease') : `lease ${span(leaseLeftMs)} left`;
  const parts = [
    who,
    `term ${term}`,
    committed === null ? 'no document' : `document ${committed}`,
    quorum ? paint.good('quorum') : paint.bad(`no quorum${why}`),
    lease,
    gate === 'open' ? paint.good('gate open') : `gate ${gate}`,
  ];
  if (arbiter !== undefined) {
    const ago = arbiter.agoMs === null ? '' : `, ${span(arbiter.agoMs)} ago`;
    const name = arbiter.kind === 'disk' ? 'disk arbiter' : 'arbiter';
    const trouble = arbiter.trouble === undefined ? '' : `: ${arbiter.trouble}`;
    parts.push(arbiter.reachable ? `${name} reachable${ago}` : paint.bad(`${name} not reachable${ago}${trouble}`));
  }
  return [parts.join(', '), ...votersText(membership, paint), ...fencesText(membership, paint)];
}

const FENCE_WORDS = {
  due: 'is to be shut',
  'under-way': 'is being shut',
  failed: 'could not be shut yet',
  shut: 'is shut',
  opening: 'is being opened again',
} as const;

function fencesText({ fences }: MembershipStatus, paint: Paint): string[] {
  return fences.map(({ node, state, agent, text }) => {
    const by = agent === undefined ? '' : ` by ${agent}`;
    return paint.warn(`${node} ${FENCE_WORDS[state]}${by}${text === undefined ? '' : `: ${text}`}`);
  });
}

function votersText({ voters, previousVoters, hasVote }: MembershipStatus, paint: Paint): string[] {
  if (voters.length === 0) return [];
  const named = (names: readonly string[]): string => names.map((name) => name.replace('@', 'the ')).join(', ');
  const former =
    previousVoters === undefined ? '' : paint.warn(`; until both majorities have it also ${named(previousVoters)}`);
  return [`voters ${named(voters)}${former}${hasVote ? '' : paint.warn('; this node has no vote')}`];
}

function paintState(state: NodeDocument['state'], paint: Paint): string {
  switch (state) {
    case 'alive':
      return paint.good(state);
    case 'suspect':
    case 'halted':
      return paint.warn(state);
    case 'lost':
    case 'left':
      return paint.bad(state);
  }
}

function nodeTable(status: NodeStatus, paint: Paint): string[] {
  const columns = [
    { title: 'NODE' },
    { title: 'STATE' },
    { title: 'SINCE', align: 'right' as const },
    { title: 'ROLE' },
    { title: 'PATHS' },
  ];
  const rows = Object.entries(nodeStates(status)).map(([name, state]) => {
    const peer = status.peers.find(({ node }) => node === name);
    const marks = status.membership?.coordinator === name ? paint.dim(' coordinates') : '';
    const word = peer?.health === 'unheard' ? paint.warn('not heard') : paintState(state, paint);
    return [
      name === status.node ? paint.bold(name) : name,
      `${word}${marks}`,
      peer === undefined || peer.health === 'unheard' ? '' : span(status.now - peer.since),
      status.roles[name] ?? 'idle',
      status.paths
        .filter((path) => path.peer === name)
        .map((path) => pathText(path, paint))
        .join(', '),
    ];
  });
  return table(columns, rows, paint.dim);
}

function pathText({ net, kind, state, rerouted }: PathStatus, paint: Paint): string {
  const name = net === kind ? net : `${net} (${kind})`;
  const word = state === 'up' ? paint.good('up') : paint.bad('down');
  return `${name} ${word}${rerouted ? paint.warn(' rerouted') : ''}`;
}

function paintPackage({ state, enabled }: PackageStatus, paint: Paint): string {
  const note = enabled ? '' : paint.warn(' disabled');
  if (state === 'running') return `${paint.good(state)}${note}`;
  const word = state === 'starting' || state === 'halting' || !enabled ? paint.warn(state) : paint.bad(state);
  return `${word}${note}`;
}

function packageTable({ now, packages }: NodeStatus, paint: Paint): string[] {
  const columns = [
    { title: 'PACKAGE' },
    { title: 'STATE' },
    { title: 'SINCE', align: 'right' as const },
    { title: 'NODE' },
    { title: 'ADDRESSES' },
  ];
  const rows = packages.map((one) => [
    one.name,
    paintPackage(one, paint),
    span(now - one.since),
    one.node ?? paint.dim('-'),
    one.addresses.join(' '),
  ]);
  const stranded = packages.filter(({ ready }) => ready?.ok === false);
  const here = packages.flatMap(({ name, programs = [] }) =>
    programs.some(({ state }) => state !== 'halted')
      ? `programs of ${name} here: ${programsText(programs, paint)}`
      : [],
  );
  return [...table(columns, rows, paint.dim), ...here, ...stranded.map((one) => paint.warn(strandedText(one)))];
}

/** Another node, for `why`, with all that is wrong about it as this one sees it. */
export function peerText({ node, health, since }: PeerStatus, { alarms, now }: NodeStatus, paint: Paint): string[] {
  const state =
    health === 'unheard' ? paint.warn('not heard yet') : `${paintState(health, paint)} for ${span(now - since)}`;
  const about = alarms.filter((alarm) => isAbout(alarm, node));
  return [`${paint.bold(node)}  ${state}`, ...about.map(({ text }) => `  ${paint.bad(text)}`)];
}

/** One package, for `why`. */
export function packageText(one: PackageStatus, { now, membership, node }: NodeStatus, paint: Paint): string[] {
  const where = one.node === null ? '' : ` on ${one.node}`;
  return [
    `${paint.bold(one.name)}  ${paintPackage(one, paint)}${where} for ${span(now - one.since)}`,
    `  epoch     ${one.epoch ?? 'none yet'}`,
    `  addresses ${one.addresses.join(' ')}`,
    ...(one.checks === undefined ? [] : [`  checks    ${checksText(one.checks, paint)}`]),
    ...(one.programs === undefined ? [] : [`  programs  on ${node}: ${programsText(one.programs, paint)}`]),
    ...(one.barred === undefined
      ? []
      : [`  barred    ${paint.warn(one.barred.join(', '))}; baton why ${one.name} there tells what failed`]),
    ...(one.reasons ?? []).map((reason, i) => `  ${i === 0 ? 'because  ' : 'came there'} ${reasonText(reason)}`),
    ...(one.ready?.ok === false ? [`  ${paint.warn(strandedText(one))}`] : []),
    ...(membership?.quorum === false
      ? [`  ${paint.bad(`no quorum: ${membership.waiting ?? 'this node waits'}`)}`]
      : []),
  ];
}

function programsText(programs: readonly ProgramStatus[], paint: Paint): string {
  const painted = {
    running: paint.good,
    halted: paint.dim,
    starting: paint.warn,
    halting: paint.warn,
    degraded: paint.warn,
    failed: paint.bad,
    unclean: paint.bad,
  };
  return programs
    .map(
      ({ name, state, restarts }) =>
        `${name} ${painted[state](state)}${restarts > 0 ? ` (${plural(restarts, 'restart')})` : ''}`,
    )
    .join(', ');
}

function checksText(checks: NonNullable<PackageStatus['checks']>, paint: Paint): string {
  const word = (passes: boolean | null, fails: string | undefined): string =>
    passes === false
      ? paint.bad(`fails ${fails ?? ''}`.trim())
      : passes === null
        ? paint.warn('not known')
        : paint.good('pass');
  return Object.entries(checks)
    .map(([node, { passes, fails }]) => `${node} ${word(passes, fails)}`)
    .join(', ');
}

function reasonText({ cause, text, from }: NonNullable<PackageStatus['reasons']>[number]): string {
  const before = from === undefined ? '' : `; it was on ${from} before`;
  return `${text === '' ? cause : `${text} (${cause})`}${before}`;
}

/** Ways to the other nodes, and why one is down as far as it is known, for `links` and `test`. */
export function pathTable(paths: readonly PathStatus[], alarms: readonly Alarm[], paint: Paint): string[] {
  const columns = ['PEER', 'NET', 'KIND', 'STATE'].map((title) => ({ title }));
  const rows = paths.map(({ peer, net, kind, state, rerouted }) => [
    peer,
    net,
    kind,
    `${state === 'up' ? paint.good('up') : paint.bad('down')}${rerouted ? paint.warn(' rerouted') : ''}`,
  ]);
  const causes = alarms.filter(({ what }) => what === 'path-down' || what === 'heartbeats-blocked');
  return [...table(columns, rows, paint.dim), ...causes.map(({ text }) => paint.bad(text))];
}
