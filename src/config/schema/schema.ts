/**
 * The form of the cluster file: every key with its type and default. Rules that span several keys are in `consistency.ts`. The
 * message of a single value says what would be right; it is shown after the word "expected".
 */
import * as z from 'zod';
import { check } from './check-schema.js';
import { webPage } from './console-schema.js';
import { copyJob } from './copy-schema.js';
import { drillPlan } from './drill-schema.js';
import { notification } from './notify-schema.js';
import { oneOf } from './problem.js';
import { PROGRAM_KINDS, programForms } from './program-schema.js';
import * as word from './words.js';
import { byForm, byName, choice, mapping, oneOrMore, whole, yesNo } from './words.js';

const net = z.preprocess(
  (value) => value ?? {},
  mapping({
    heartbeat: choice('public', 'private').optional(),
    targets: oneOrMore(word.plainAddress).default([]),
    failureDetection: choice('inonly_or_inout', 'inout').default('inonly_or_inout'),
    mac: choice('follow').optional(),
    autoSwitchBack: yesNo.default(true),
    upDelay: word.duration.default(5000),
    flapMax: whole(1, 1000).default(3),
    flapWindow: word.duration.default(600_000),
    announceEvery: word.secondOrMore.default(30_000),
    announceRate: whole(1, 100_000).optional(),
  }),
);

const nodeNet = mapping(
  {
    primary: word.nicName,
    standby: oneOrMore(word.nicName).default([]),
    address: oneOrMore(word.hostPrefix).default([]),
  },
  'a mapping such as { primary: eth0, standby: [eth1], address: [10.77.0.1/24] }',
);

/** Keys of a node beside its nets; no net may have such a name. */
const nodeKeys = ['serial', 'capacity'] as const;

const serial = mapping({ device: word.absolutePath, baud: whole(1200, 4_000_000).default(115_200) });

const netName = word.name.refine(
  (name) => !(nodeKeys as readonly string[]).includes(name),
  `a name of letters, digits and dashes, at most 63, but not ${oneOf(nodeKeys)}, which are keys of a node`,
);

function node(nets: readonly string[]) {
  const shape = Object.fromEntries(nets.map((name) => [name, nodeNet.optional()]));
  return mapping(
    { ...(shape as Record<never, never>), serial: serial.optional(), capacity: whole(0).optional() },
    'a mapping from nets to { primary, standby, address }',
  );
}

const timing = byForm('default, fast, calm or a mapping', {
  text: choice('default', 'fast', 'calm'),
  mapping: mapping({
    poll: word.duration.optional(),
    pollMisses: whole(0, 100).optional(),
    carrierPoll: word.duration.optional(),
    heartbeat: word.duration.optional(),
    nodeTimeout: word.duration.optional(),
    margin: word.duration.optional(),
    renewLateMax: word.duration.optional(),
  }),
});

const etcd = mapping({
  endpoints: z.array(word.url, 'a list of URLs').min(1, 'at least one URL'),
  ca: word.absolutePath.optional(),
  cert: word.absolutePath.optional(),
  key: word.absolutePath.optional(),
});

const disk = byForm('a path, or a list of two', {
  text: word.absolutePath.transform((path) => [path]),
  list: z.array(word.absolutePath).min(1, 'one path or two').max(2, 'one path or two'),
});

const QUORUM =
  'a mapping such as { arbiter: { etcd: { endpoints: [...] } } }, or none; without quorum the majority of nodes decides';

const quorum = byForm(QUORUM, {
  text: z.literal('none', QUORUM),
  mapping: mapping({
    arbiter: mapping({ etcd: etcd.optional(), disk: disk.optional() }, 'etcd or disk')
      .refine(
        (arbiter) => (arbiter.etcd === undefined) !== (arbiter.disk === undefined),
        'exactly one of etcd and disk',
      )
      .optional(),
    onArbiterLoss: choice('surrender', 'keep').default('surrender'),
    startWait: word.duration.default(10_000),
  }),
});

const kinds = ['address', ...PROGRAM_KINDS] as const;

const resource = mapping(
  {
    address: word.floatingAddress.optional(),
    net: word.name.optional(),
    mac: word.mac.optional(),
    source: yesNo.optional(),
    name: word.hostName.optional(),
    ...programForms,
  },
  `a resource: a mapping with ${oneOf(kinds)}`,
)
  .refine((it) => kinds.filter((kind) => it[kind] !== undefined).length === 1, `exactly one of ${kinds.join(', ')}`)
  .refine((it) => it.address === undefined || it.net !== undefined, 'also the net of the address, such as net: public')
  .refine(
    (it) => it.address !== undefined || [it.net, it.mac, it.source].every((value) => value === undefined),
    'net, mac and source with an address only',
  )
  .refine(
    (it) => it.address === undefined || it.deferred === undefined,
    'deferred with a program only: put the address last instead',
  )
  .refine(
    (it) => it.address === undefined || [it.warm, it.mountPoint, it.reportsWithin].every((key) => key === undefined),
    'warm, mountPoint and reportsWithin with a program only',
  );

const pack = mapping({
  nodes: z.array(word.name, 'a list of nodes').min(1, 'at least one node'),
  failover: choice('configured-node', 'min-package-node', 'manual', 'never').default('configured-node'),
  failback: choice('manual', 'automatic').default('manual'),
  enabled: yesNo.default(true),
  onLeaseLoss: choice('halt', 'kill', 'reboot').default('halt'),
  movesMax: whole(1, 1000).default(3),
  movesWindow: word.duration.default(600_000),
  priority: whole(-1_000_000, 1_000_000).default(0),
  weight: whole(0).default(0),
  dependsOn: oneOrMore(word.name).default([]),
  excludes: oneOrMore(word.name).default([]),
  exclusive: yesNo.optional(),
  answers: choice('whole', 'in-order').default('whole'),
  onFailure: choice('halt', 'kill').default('halt'),
  forceHalt: yesNo.default(false),
  givesWay: yesNo.default(false),
  checks: z.array(check, 'a list of checks such as [{ tcp: 80 }]').default([]),
  copy: z.array(copyJob, 'a list such as [{ path: /srv/www }]').default([]),
  drill: drillPlan.optional(),
  resources: z.array(resource, 'a list of resources').min(1, 'at least one resource'),
});

const fenceAgent = mapping({
  agent: word.fenceAgentName.optional(),
  parameters: word.parameters,
  plugs: byName(
    word.name,
    z.string('a plug: a text or a number'),
    'a mapping from nodes to plugs, such as { alpha: 3, beta: 4 }',
  ).optional(),
  command: word.command.optional(),
  nodes: oneOrMore(word.name).optional(),
  action: choice('off', 'reboot').default('off'),
  unfence: choice('heard', 'manual').default('heard'),
  cuts: choice('power', 'storage', 'ports').optional(),
  timeout: word.secondOrMore.optional(),
})
  .refine((it) => (it.agent === undefined) !== (it.command === undefined), 'exactly one of agent and command')
  .refine(
    (it) => it.agent !== undefined || (it.plugs === undefined && Object.keys(it.parameters).length === 0),
    'parameters and plugs with an agent only: a command gets the action and the node as its last arguments',
  );

const watchdog = mapping({
  device: word.absolutePath.default('/dev/watchdog'),
  timeout: word.secondOrMore.refine((ms) => ms % 1000 === 0, 'whole seconds').default(30_000),
});

const log = mapping({
  level: choice('trace', 'debug', 'info', 'warn', 'error').default('info'),
  file: word.absolutePath.optional(),
  keep: whole(1, 1000).default(7),
});

/** The file's schema for these nets: a node's keys are the names of the nets. */
export function clusterSchema(nets: readonly string[]) {
  return mapping(
    {
      cluster: word.name,
      key: word.absolutePath,
      nets: byName(netName, net, 'a mapping from names to nets, such as { public: {} }'),
      nodes: byName(word.name, node(nets), 'a mapping from names to nodes'),
      timing: timing.default('default'),
      quorum: quorum.optional(),
      fence: choice('gate', 'lifetime', 'none').default('gate'),
      fenceAgents: z.array(fenceAgent, 'a list of fence agents').default([]),
      watchdog: watchdog.optional(),
      packages: byName(word.name, pack, 'a mapping from names to packages').default({}),
      port: whole(1, 65_535).default(7789),
      log: log.prefault({}),
      group: word.someText.optional(),
      record: yesNo.default(false),
      console: webPage.optional(),
      notify: z.array(notification, 'a list such as [{ webhook: "http://127.0.0.1:9000/alert" }]').default([]),
      switches: byName(
        word.name,
        z.array(word.nicOfNode, 'a list of NICs'),
        'a mapping from switches to lists of NICs',
      ).default({}),
    },
    'a mapping that begins with cluster: and key:',
  );
}

export type NodeNetOfFile = z.output<typeof nodeNet>;
export type ClusterOfFile = z.output<ReturnType<typeof clusterSchema>>;
