/**
 * What is wrong now, as one node sees it. It is read from the status and not from the journal: the status is whole after a restart,
 * while an alarm that ends with its daemon leaves no line.
 */
import type { AlarmName, HealthReason } from '../cause.js';
import type { Ms } from '../input.js';
import type { Alarm, NodeStatus } from '../status.js';
import type { News } from './message.js';

export interface Trouble extends News {
  /** The same while it lasts, and for a shared one the same on all nodes. */
  key: string;
  /** Several nodes see it, so that the speaker tells it. Any other is told by the node that sees it. */
  isShared: boolean;
  since: Ms;
  /** The sentence for its end, where "it is over" would be clumsy. Null: its end is told in another way. */
  over?: string | null;
}

/** Alarms that several nodes raise for one cause. */
const SHARED: readonly AlarmName[] = [
  'no-quorum',
  'package-down',
  'net-down-nowhere-to-go',
  'check-failed-nowhere-to-go',
  'too-many-moves',
  'adoptive-not-ready',
  'fencing-failed',
  'unfencing-failed',
  'path-down',
  'rerouted',
  'cabling',
  'arbiter-unreachable',
  'arbiter-lost',
  'arbiter-foreign',
  'arbiter-restored',
  'other-cluster',
  'other-file',
  'other-key',
  'key-old',
  'key-newer',
  'clock-rate',
  'node-copied',
];
/** Alarms that are one trouble, whatever their texts name. */
const SINGLE =
  /^(?:no-quorum|node-copied|heartbeats-blocked|rerouted|cabling|arbiter-.*|(?:un)?fencing-failed|notify|companion)$/;

/** After a power cut servers take different times to boot. */
const UNHEARD_MS = 60_000;

const DOWN: Partial<Record<HealthReason, string>> = {
  missing: 'the kernel has no such NIC',
  admin: 'somebody has set it down',
  carrier: 'it has no carrier; look at its cable and switch port',
  silent: 'it has a carrier, but no frames pass either way',
  deaf: 'it sends, but receives nothing',
  mute: 'it receives, but nobody hears it',
  unreachable: 'no target answers by way of it',
};

/** `open`: the keys of the troubles that were known before. */
export function troublesOf(status: NodeStatus, open: readonly string[]): Trouble[] {
  return [...absentNodes(status, open), ...deadNics(status), ...failedChecks(status), ...alarms(status)];
}

function absentNodes({ node: self, now, peers, halted }: NodeStatus, open: readonly string[]): Trouble[] {
  return peers.flatMap(({ node, health, since, isRestarting }): Trouble[] => {
    const about = { key: `node ${node}`, isShared: true, since, node };
    const isOverdue = health === 'unheard' && (now - since >= UNHEARD_MS || open.includes(about.key));
    if ((health !== 'lost' && health !== 'left' && !isOverdue) || isRestarting) return [];
    if (health === 'left' || halted.includes(node))
      return [{ ...about, event: 'node-stopped', text: `${node} has been stopped, and can run nothing`, over: null }];
    const text = `${node} is lost: ${self} hears no heartbeat of it. It is off, hangs, or is cut from the network`;
    return [{ ...about, event: 'node-lost', text, over: `${node} is heard again` }];
  });
}

function deadNics({ node, nics, nets }: NodeStatus): Trouble[] {
  const so = (nic: string): string =>
    nets.some(({ carrier }) => carrier === nic) ? `. No standby has taken over, so ${node} is cut from that net` : '';
  return nics
    .filter(({ health }) => health === 'down')
    .map(({ name, net, role, reason, since }) => ({
      ...{ key: `nic ${name}`, isShared: false, since, node },
      event: 'nic-down',
      text: `${name} of ${node}, the ${role} NIC of net ${net}, is down: ${(reason && DOWN[reason]) ?? reason}${so(name)}`,
      over: `${name} of ${node} works again`,
    }));
}

function failedChecks({ node, now, packages }: NodeStatus): Trouble[] {
  return packages
    .filter(({ checks }) => checks?.[node]?.passes === false)
    .map(({ name, checks }) => ({
      ...{ key: `check ${name}`, isShared: false, since: now, node, package: name },
      event: 'check-failed',
      text: `${name} fails its check on ${node}: ${checks![node]!.fails}`,
      over: `${name} passes its checks on ${node} again`,
    }));
}

function alarms(status: NodeStatus): Trouble[] {
  const found = new Map<string, Trouble>();
  for (const alarm of status.alarms) {
    const trouble = troubleOf(status, alarm);
    if (trouble === null) continue;
    const first = found.get(trouble.key);
    found.set(trouble.key, first ? { ...first, text: `${first.text}; ${alarm.text}` } : trouble);
  }
  return [...found.values()];
}

/** Null: another trouble says the same. */
function troubleOf(status: NodeStatus, { what, text, since }: Alarm): Trouble | null {
  const { node, nics, nets, packages } = status;
  const event = what as AlarmName;
  const subject = SINGLE.test(event) ? '' : subjectOf(status, event, text);
  const nic = nets.find(({ name }) => name === subject)?.carrier ?? subject;
  const isNicDown = nics.some(({ name, health }) => name === nic && health !== 'up');
  if (event === 'node-lost' || (event === 'standby-unfit' && isNicDown)) return null;
  const isShared = SHARED.includes(event);
  const about = { key: `${event} ${subject}`, event, isShared, since };
  if (event === 'no-quorum') {
    const so = `${node} has ${text}. It may run no package meanwhile`;
    return { ...about, text: so, over: `${node} has a coordinator again` };
  }
  const isOfPackage = packages.some(({ name }) => name === subject);
  return {
    ...about,
    text: isOfPackage && (isShared || text.includes(node)) ? text : `${node} reports: ${text}`,
    ...(!isShared && { node }),
    ...(isOfPackage && { package: subject }),
    ...(event === 'package-down' && { over: `${subject} is no longer down` }),
  };
}

/**
 * What an alarm is about: the first name or address in its text. The rest of the text changes while the alarm lasts. One cable
 * breaks the paths to all peers, so these go by their net.
 */
function subjectOf({ peers, nics, nets, packages }: NodeStatus, event: AlarmName, text: string): string {
  if (event === 'path-down') return / net (\S+):/.exec(text)?.[1] ?? '';
  const names = [...[...nics, ...nets, ...packages].map(({ name }) => name), ...peers.map(({ node }) => node)];
  const words = text.split(/[\s,;()]+/).map((word) => word.replace(/:$/, ''));
  const isAddress = (word: string): boolean => /^(?:\d+(?:\.\d+){3}|[\da-f]*:[\da-f:]+)(?:\/\d+)?$/.test(word);
  return words.find((word) => names.includes(word) || isAddress(word)) ?? '';
}
