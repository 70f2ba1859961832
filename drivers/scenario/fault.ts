/** What may befall a drilled world: every fault of the scenario language, with the words that follow it. */
import { unknownWord } from '../config/problem.js';
import {
  counted,
  given,
  groups,
  maybe,
  named,
  nicRef,
  oneOf,
  percentage,
  perMillion,
  span,
  type Argument,
} from './fault-argument.js';

const nic = given('at', nicRef);
/** Without it every cable is meant. */
const maybeNic = maybe('at', nicRef);
const node = given('node', named('the node'));
const client = given('client', named('the client'));
const address = given('address', named('the address'));
const bridge = given('switch', named('the switch'));
const trunk = given('trunk', named('the trunk (left-right)'));
const device = given('device', named('the fence device'));
const pack = given('package', named('the package'));
const command = given('command', oneOf('start', 'halt', 'monitor'));

const FAULTS = {
  /** The cable is out: carrier lost at the node. */
  cut: [nic],
  /** Frames vanish, the carrier stays. `in`: towards the node. */
  drop: [given('direction', oneOf('in', 'out', 'both')), nic],
  /** The switch takes frames with the NIC's own MAC only, by that port (port security). */
  'bind-port': [nic],
  /** Random loss both ways. */
  loss: [given('percent', percentage()), maybeNic],
  trunk: [trunk],
  /** Nothing goes from the first of these switches to the second: frames vanish. Simulator only. */
  'drop-trunk': [trunk],
  /** What is sent along waits, and comes all at once when it is healed. Simulator only. */
  clog: [nic],
  /** Frames longer than SMALL_FRAME are lost, both ways. */
  'small-frames': [nic],
  'clog-trunk': [trunk],
  /** The switch loses power: every port loses its carrier. */
  'switch-off': [bridge],
  /** The switch forwards nothing, carriers stay. */
  'switch-mute': [bridge],
  'admin-down': [nic],
  /** The card is taken out; heal puts a new one with the same name and MAC in. */
  delete: [nic],
  rename: [nic, given('to', named('the new name'))],
  /** Cable out and in again, `times` times; ends by itself with the cable in. */
  flap: [nic, given('downMs', span), given('upMs', span), given('times', counted('the number of times'))],
  /** The client's port is dead both ways: a target that dies. */
  'client-off': [client],
  /** SIGKILL to the daemon; heal starts it again. */
  kill: [node],
  /** SIGKILL as the hands are about to make their n-th change (from 1) of the kernel, counted from now; heal starts it again. */
  'kill-at': [node, given('step', counted('the number of the step'))],
  /** The daemon is started, if it does not run, and no `kill-at` waits for it any more. Simulator only. */
  start: [node],
  /** SIGHUP, then started again at once. */
  restart: [node],
  /** The same, and the next daemon takes so long to start, as on a busy machine. */
  'slow-restart': [node, given('forMs', span)],
  /** SIGTERM; heal starts it again. */
  stop: [node],
  /** SIGSTOP; heal is SIGCONT. */
  freeze: [node],
  /** The whole node goes dark without warning: its links are cut and its processes killed. Heal: it boots again, with its disk. */
  'power-off': [node],
  /** A copy of the machine boots beside it: with its name, its addresses, its state directory, and cards of its own. Heal: it is off. */
  copy: [node],
  /** SIGSTOP for so long; ends by itself. */
  'freeze-for': [node, given('forMs', span)],
  /** Frames come twice. */
  duplicate: [given('percent', percentage()), maybeNic],
  /** Frames of baton come damaged; of others the kernel sees nothing, for their checksum fails. Simulator only. */
  corrupt: [given('percent', percentage()), maybeNic],
  /** Each frame takes so much longer. Simulator only. */
  delay: [given('byMs', span), maybeNic],
  /** Frames overtake each other. */
  reorder: [given('percent', percentage()), maybeNic],
  /** All frames of baton that this switch has seen since the drill's start are played again, once. */
  replay: [bridge],
  /** No frame from one node reaches the other, on any net; the way back works. `arbiter` may stand for either. */
  block: [given('from', named('the node that is not heard')), given('to', named('the deaf node'))],
  /** Groups of nodes that do not hear each other, on any net; `arbiter` may stand in one, else all reach it. */
  split: [given('groups', groups)],
  /** The fence device never ends what it is told. */
  'fence-hang': [device],
  'fence-fail': [device],
  /** It says that it is done, and does nothing. */
  'fence-lie': [device],
  /** It takes so much longer. */
  'fence-slow': [device, given('forMs', span)],
  /** The serial line is out at one end, and nobody is told. */
  'serial-cut': [],
  /** The adapter is taken out of that node: its device is gone. */
  'serial-unplug': [node],
  /** So many of all bytes are damaged, lost, or followed by one that nobody sent. */
  'serial-noise': [given('percent', percentage(/^(\d{1,3}(?:\.\d+)?)%$/))],
  /** The etcd, or that member of it. Heal starts it again, with its data. */
  'arbiter-off': [maybe('member', named('the member'))],
  'arbiter-freeze': [maybe('member', named('the member'))],
  /** Its data is lost; ends by itself. */
  'arbiter-forget': [],
  /** Etcd only: its data are copied. */
  'arbiter-backup': [],
  /** Etcd only: its data are as they were at the drill's last `arbiter-backup`. */
  'arbiter-restore': [],
  /** Each write and read takes so much longer; on the kernel an etcd's syncs. */
  'arbiter-slow': [given('byMs', span)],
  /** The files hold one that is over by its date, and the etcd starts anew, which ends the connections made before. Heal: good ones. Kernel lab only. */
  'certificate-over': [given('holder', oneOf('server', 'client'))],
  /** Disks only: that node's block fails its checksum, until the node writes it again. */
  'arbiter-torn': [node],
  /** Disks only: reads show what was there when it began. */
  'arbiter-stale': [],
  /** Disks only: writes are refused, for want of right. */
  'arbiter-read-only': [],
  /** Disks only: writes are refused, for want of room. */
  'arbiter-full': [],
  /** Disks only: they hold another cluster's arbiter. */
  'arbiter-foreign': [],
  /** A stranger, on that client, has this address too, and says so. */
  claim: [client, address],
  /** The same, but it never speaks first: it answers whoever asks for the address. */
  'claim-silently': [client, address],
  /** Somebody adds this address to the NIC by hand, with prefix length. Heal: takes it off if it is still there. */
  'add-address': [nic, address],
  /** `nft flush ruleset`, once. */
  'flush-firewall': [node],
  /** Its firewall lets no heartbeat in: UDP, `port` of the cluster file. Polling frames pass. */
  'close-port': [node],
  /** The clock of the node runs wrong by so many parts per million. Simulator only. */
  drift: [node, given('ppm', perMillion)],
  /** The state directory takes nothing: ENOSPC. */
  'disk-full': [node],
  /** The state directory takes nothing: EROFS. Simulator only. */
  'disk-read-only': [node],
  /** The state directory is empty when the daemon next starts. */
  'disk-lost': [node],
  /** The record in the state directory no longer fits its checksum. Simulator only. */
  'disk-torn': [node],
  /** What is stored takes so many times as long. Simulator only. */
  'disk-slow': [node, given('times', counted('how many times as long it takes'))],
  /** Calls of netlink and nftables take so much longer. Simulator only. */
  'kernel-slow': [node, given('byMs', span)],
  /** The process stands still for so long before its n-th effect (from 1, counted from now), or between two effects of its gate's hand. Simulator only. */
  pause: [node, given('before', oneOf('effect', 'gate')), given('nth', counted('which one')), given('forMs', span)],
  /** What stands behind that package does not run on the node: its checks fail there. */
  'service-off': [node, pack],
  /** That command of each program of the package ends so on the node; a service ends so when it is started. */
  'program-fail': [node, pack, command, given('code', oneOf('0', '1', '2', 'killed'))],
  /** It never ends, and ignores TERM. */
  'program-hang': [node, pack, command],
  'program-slow': [node, pack, command, given('byMs', span)],
  /** The process of a program is killed: of those that run there the n-th to have started. */
  'program-die': [node, pack, given('nth', counted('which program'))],
  /** SIGKILL to the process that runs the node's programs. */
  'keeper-kill': [node],
  /** When the daemon next starts the keeper is dead and its records are gone; mounts and units stay. Simulator only. */
  'keeper-forget': [node],
  /** Its cluster file is replaced by the later one; the daemon reads that when it next starts. */
  'new-file': [node],
  /** The key file of one node is copied to another. */
  'copy-key': [given('from', named('the node to copy from')), given('to', named('the node to copy to'))],
  /** Kernel lab only: so many processes that do nothing but run. */
  'cpu-busy': [given('processes', counted('the number of processes'))],
  /** Kernel lab only: a firewall with a set of 100,000 elements is loaded again and again on that node. */
  'firewall-busy': [node],
  /** Another program removes this address once. */
  'remove-address': [node, address],
  /** Somebody takes out the routes of the main table to that destination: `default`, `::/0`, `10.88.0.0/16`. */
  'remove-route': [node, given('destination', named('the destination'))],
  /** A network manager minds this NIC: at carrier loss it strips addresses and routes off it, at carrier return it puts back what it had seen. */
  manager: [nic],
  /** Kernel lab only: hundreds of veths are made and deleted, so that rtnl is held for long. */
  'rtnl-busy': [],
} as const satisfies Record<string, readonly Argument[]>;

type Faults = typeof FAULTS;
type Verb = keyof Faults;
type Fields<Word extends Argument> = {
  [One in Word as One['isOptional'] extends true ? never : One['field']]: ReturnType<One['read']>;
} & {
  [One in Word as One['isOptional'] extends true ? One['field'] : never]?: ReturnType<One['read']>;
};

/** A blow, as `inflict` and `heal` take it: `fault` is the verb, and each word after it fills a field. */
export type Fault = { [One in Verb]: { fault: One } & Fields<Faults[One][number]> }[Verb];

/** Blows at the arbiter, wherever it is, and those that only disks know. */
export type ArbiterFault = Extract<Fault, { fault: `arbiter-${string}` }>;
const DISK_FAULTS: readonly string[] = [
  ...['arbiter-torn', 'arbiter-stale'],
  ...['arbiter-read-only', 'arbiter-full', 'arbiter-foreign'],
];
export type DiskOnlyFault = Exclude<
  ArbiterFault,
  { fault: `arbiter-${'off' | 'freeze' | 'slow' | 'forget' | 'backup' | 'restore'}` }
>;

export function isArbiterFault(fault: Fault): fault is ArbiterFault {
  return fault.fault.startsWith('arbiter-');
}

export function isDiskOnly(fault: ArbiterFault): fault is DiskOnlyFault {
  return DISK_FAULTS.includes(fault.fault);
}

/** Blows at a fence device. */
export type FenceFault = Extract<Fault, { fault: `fence-${string}` }>;

/** Blows at the programs of packages. */
export type ProgramFault = Extract<Fault, { fault: `${'program' | 'keeper'}-${string}` }>;

/** Blows at the serial line. */
export type SerialFault = Extract<Fault, { fault: `serial-${string}` }>;

/** In bytes: what a cable still passes that passes small frames only. */
export const SMALL_FRAME = 1000;

/** `drop in alpha.eth0` → Fault. Throws an Error whose message says what is wrong. */
export function parseFault(text: string): Fault {
  const [verb = '', ...words] = text.trim().split(/\s+/);
  if (!isVerb(verb)) throw new Error(unknownWord('fault', verb, Object.keys(FAULTS)));
  const wanted: readonly Argument[] = FAULTS[verb];
  // The fault would not be the one that was meant.
  const surplus = words.slice(wanted.length).join(' ');
  if (surplus !== '') throw new Error(`"${surplus}" is too much; write one fault a step`);
  const fault: Record<string, unknown> = { fault: verb };
  for (const [i, { field, read, isOptional }] of wanted.entries())
    if (words[i] !== undefined || !isOptional) fault[field] = read(words[i], verb);
  return fault as Fault;
}

function isVerb(word: string): word is Verb {
  return Object.hasOwn(FAULTS, word);
}
