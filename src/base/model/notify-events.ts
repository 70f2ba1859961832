/**
 * Lists all events that a `notify` receiver can get, by topic and with their severities. Most are named after alarms. A
 * message about a fault takes its severity from the effect on clients (src/render/alarm), and the severity listed here is
 * then used only for `events` filters.
 */

export const SEVERITIES = ['info', 'warning', 'critical'] as const;
export type Severity = (typeof SEVERITIES)[number];

export const NOTIFY_TOPICS = {
  nodes: {
    critical: ['node-lost', 'node-copied'],
    warning: ['node-crashed', 'node-fenced', 'node-slow', 'disk-test-failed', 'node-removed', 'clock-rate', 'watchdog'],
    info: ['node-stopped', 'node-started'],
  },
  packages: {
    critical: [
      'package-down',
      'unclean',
      'stale-storage',
      'net-down-nowhere-to-go',
      'check-failed-nowhere-to-go',
      'provider-unconfirmed',
      'unreachable',
    ],
    warning: [
      'probe-overruled',
      'port-unanswered',
      'package-failed-over',
      'several-leaders',
      'too-many-moves',
      'adoptive-not-ready',
      'check-failed',
      'program-died',
      'program-failed',
      'program-degraded',
      'slow-stop',
      'provider-failing',
    ],
    info: ['package-moved', 'package-started'],
  },
  network: {
    critical: ['address-conflict', 'net-split', 'switch-failed', 'unsuitable', 'gate-refused'],
    warning: [
      'nic-down',
      'nic-failed-over',
      'port-down',
      'port-steered',
      'standby-unfit',
      'standby-firewall',
      'locked',
      'flapping',
      'link-degraded',
      'path-degraded',
      'link-impaired',
      'path-impaired',
      'path-slow',
      'cabling',
      'link-slow',
      'no-way-out',
      'path-down',
      'rerouted',
      'heartbeats-blocked',
      'heartbeats-refused',
      'address-in-use',
      'address-missing',
      'announce-unconfirmed',
      'mac-refused',
      'rival-manager',
      'gate-flushed',
      'gate-slow',
    ],
    info: ['nic-switched'],
  },
  cluster: {
    critical: ['no-quorum', 'dual', 'ran-twice', 'fencing-failed', 'state-not-stored'],
    warning: [
      'arbiter-unreachable',
      'arbiter-lost',
      'arbiter-foreign',
      'arbiter-restored',
      'unfencing-failed',
      'state-lost',
      'other-cluster',
      'other-file',
      'other-key',
      'key-file',
      'key-old',
      'key-newer',
      'file-went-back',
      'file-not-taken',
      'file-outdated',
      'file-rejected',
      'file-stays',
      'file-not-written',
      'file-unsafe',
      'file-not-applied',
    ],
    info: ['file-applied'],
  },
  daemon: {
    critical: ['port-taken', 'probe-port'],
    warning: [
      'state-directory',
      'log',
      'recording',
      'group',
      'keeper',
      'companion',
      'console',
      'notify',
      'processes-hidden',
    ],
    info: [],
  },
  operators: { critical: [], warning: [], info: ['operator', 'console-action'] },
  drills: {
    critical: [],
    warning: ['drill-failed', 'drill-skipped', 'drill'],
    info: ['drill-announced', 'drill-passed'],
  },
  copies: { critical: [], warning: ['copy-failed', 'copy-refused', 'copy-drift', 'copy'], info: ['copy-done'] },
} as const;

export type NotifyTopic = keyof typeof NOTIFY_TOPICS;
export type NotifyEvent = (typeof NOTIFY_TOPICS)[NotifyTopic][Severity][number];

/** The specific events of the `copy` alarm. A subscription to `copy` includes all of them. */
export const COPY_PROBLEM_EVENTS: readonly string[] = [
  'copy-failed',
  'copy-refused',
  'copy-drift',
] satisfies NotifyEvent[];

export const NOTIFY_EVENTS = Object.fromEntries(
  Object.entries(NOTIFY_TOPICS).flatMap(([topic, events]) =>
    SEVERITIES.flatMap((severity) => events[severity].map((event) => [event, { topic, severity }])),
  ),
) as Readonly<Record<NotifyEvent, { topic: NotifyTopic; severity: Severity }>>;
