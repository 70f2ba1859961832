/**
 * Defines the schema of the configuration file: every key with its type and default. Rules that span several keys are
 * in `consistency.ts`. Each value's message describes what would be valid, and is shown after "expected".
 */

import * as z from 'zod';
import { joinWithOr } from '../problem.js';
import { parseDuration } from '../values/duration.js';
import { parseTieBreakerAddress, TIE_BREAKER_ADDRESS_FORMAT } from '../values/tie-breaker-address.js';
import { check } from './check-schema.js';
import { webConsoleSchema } from './console-schema.js';
import { copyJobSchema } from './copy-schema.js';
import { drillPlanSchema } from './drill-schema.js';
import { hookSchema } from './hook-schema.js';
import { notificationSchema } from './notify-schema.js';
import { PROGRAM_KINDS, programSchemas } from './program-schema.js';
import { providerAddressSchema } from './provider-schema.js';
import { portsSchema, reachabilitySchema } from './reachability-schema.js';
import * as field from './value-schemas.js';
import {
  unionSchemaByValueType,
  recordByName,
  choice,
  mapping,
  oneOrMore,
  integerInRange,
  booleanValue,
} from './value-schemas.js';

const net = z.preprocess(
  (value) => value ?? {},
  mapping({
    heartbeat: choice('public', 'private').optional(),
    routed: booleanValue.default(false),
    targets: oneOrMore(field.plainAddress).default([]),
    failureDetection: choice('inonly_or_inout', 'inout').default('inonly_or_inout'),
    mac: choice('follow').optional(),
    autoSwitchBack: booleanValue.default(true),
    upDelay: field.duration.default(5000),
    flapMax: integerInRange(1, 1000).default(3),
    flapWindow: field.duration.default(600_000),
    announceEvery: field.durationOfAtLeastOneSecond.default(30_000),
    announceRate: integerInRange(1, 100_000).optional(),
    probeBeforeClaim: booleanValue.optional(),
    bondPorts: choice('watch', 'steer', 'ignore').optional(),
    relay: booleanValue.optional(),
    quality: mapping({
      loss: field.lossThreshold.optional(),
      latency: field.duration.optional(),
      reportOnly: booleanValue.default(false),
    }).optional(),
  }),
);

const nodeNet = mapping(
  {
    primary: field.nicName,
    standby: oneOrMore(field.nicName).default([]),
    address: oneOrMore(field.hostPrefix).default([]),
    targets: oneOrMore(field.plainAddress).default([]),
  },
  'a mapping such as { primary: eth0, standby: [eth1], address: [10.77.0.1/24] }',
);

/** The keys of a node other than its networks. No network may have one of these names. */
const nodeKeys = ['serial', 'capacity'] as const;

const serial = mapping({ device: field.absolutePath, baud: integerInRange(1200, 4_000_000).default(115_200) });

const netName = field.name.refine(
  (name) => !(nodeKeys as readonly string[]).includes(name),
  `a network name of at most 63 letters, digits and dashes, other than ${joinWithOr(nodeKeys)} (these are settings of a node)`,
);

function node(nets: readonly string[]) {
  const shape = Object.fromEntries(nets.map((name) => [name, nodeNet.optional()]));
  return mapping(
    { ...(shape as Record<never, never>), serial: serial.optional(), capacity: integerInRange(0).optional() },
    'a mapping from network names to { primary, standby, address }',
  );
}

const timing = unionSchemaByValueType('default, fast, calm or a mapping', {
  text: choice('default', 'fast', 'calm'),
  mapping: mapping({
    poll: field.duration.optional(),
    pollMisses: integerInRange(0, 100).optional(),
    carrierPoll: field.duration.optional(),
    heartbeat: field.duration.optional(),
    nodeTimeout: field.duration.optional(),
    margin: field.duration.optional(),
    renewLateMax: field.duration.optional(),
  }),
});

const tieBreaker = mapping({ address: field.parsedString(TIE_BREAKER_ADDRESS_FORMAT, parseTieBreakerAddress) });

const etcd = mapping({
  endpoints: z.array(field.url, 'a list of URLs').min(1, 'at least one URL'),
  ca: field.absolutePath.optional(),
  cert: field.absolutePath.optional(),
  key: field.absolutePath.optional(),
});

const disk = unionSchemaByValueType('a path, or a list of two paths', {
  text: field.absolutePath.transform((path) => [path]),
  list: z.array(field.absolutePath).min(1, 'one or two paths').max(2, 'one or two paths'),
});

const QUORUM =
  'none, or a mapping such as { arbiter: { baton: { address: HOST } } } (omit the quorum key to use a majority of the nodes)';

const quorum = unionSchemaByValueType(QUORUM, {
  text: z.literal('none', QUORUM),
  mapping: mapping({
    arbiter: mapping(
      { baton: tieBreaker.optional(), etcd: etcd.optional(), disk: disk.optional() },
      'a mapping with the key baton, etcd or disk',
    )
      .refine(
        (arbiter) => [arbiter.baton, arbiter.etcd, arbiter.disk].filter((kind) => kind !== undefined).length === 1,
        field.multiKeyValidationOptions('an arbiter needs exactly one of the keys baton, etcd and disk'),
      )
      .optional(),
    onArbiterLoss: choice('surrender', 'keep').default('surrender'),
    startWait: field.duration.default(10_000),
  }),
});

const kinds = ['address', ...PROGRAM_KINDS] as const;

const addressLabel = field.parsedString(
  'an address label of at most 15 ASCII characters without spaces, such as "eth0:1"',
  (text) => (/^[!-~]{1,15}$/.test(text) ? text : null),
);

const resource = mapping(
  {
    address: field.floatingAddress.optional(),
    net: field.name.optional(),
    mac: field.mac.optional(),
    source: booleanValue.optional(),
    name: field.hostName.optional(),
    label: addressLabel.optional(),
    ...programSchemas,
  },
  `a resource: a mapping with ${joinWithOr(kinds)}`,
)
  .refine(
    (it) => kinds.filter((kind) => it[kind] !== undefined).length === 1,
    field.multiKeyValidationOptions(`a resource needs exactly one of these keys: ${kinds.join(', ')}`),
  )
  .refine(
    (it) => it.address !== undefined || [it.net, it.mac, it.source].every((value) => value === undefined),
    field.multiKeyValidationOptions(
      'the keys net, mac and source apply only to an address resource; remove them from this program',
    ),
  )
  .refine(
    (it) => it.address !== undefined || it.label === undefined,
    field.multiKeyValidationOptions('the key label applies only to an address resource; to name a program, use name'),
  )
  .refine(
    (it) => it.address === undefined || it.deferred === undefined,
    field.multiKeyValidationOptions(
      'the key deferred applies only to programs; to add this address last, move it to the end of the resources',
    ),
  )
  .refine(
    (it) => it.address === undefined || [it.warm, it.mountPoint, it.reportsWithin].every((key) => key === undefined),
    field.multiKeyValidationOptions(
      'the keys warm, mountPoint and reportsWithin apply only to programs; remove them from this address',
    ),
  )
  .refine(
    (it) => it.user === undefined || (it.exec ?? it.script ?? it.service ?? it.ocf) !== undefined,
    field.multiKeyValidationOptions(
      'the key user applies only to exec, script, service and ocf resources; for a systemd unit, set User= in the unit',
    ),
  );

const drainTime = field.parsedString('a duration from 1s to 1h, such as 30s', (text) => {
  const ms = parseDuration(text);
  return ms !== null && ms >= 1000 && ms <= 3_600_000 ? ms : null;
});

const pack = mapping({
  nodes: z.array(field.name, 'a list of nodes').min(1, 'at least one node'),
  failover: choice('configured-node', 'min-package-node', 'manual', 'never').default('configured-node'),
  failback: choice('manual', 'automatic').default('manual'),
  failbackDelay: field.duration.optional(),
  nodePriorities: recordByName(
    field.name,
    integerInRange(1, 255),
    'a mapping from nodes to priorities, such as { alpha: 101, beta: 100 }',
  ).optional(),
  enabled: booleanValue.default(true),
  onLeaseLoss: choice('halt', 'kill', 'reboot').default('halt'),
  movesMax: integerInRange(1, 1000).default(3),
  movesWindow: field.duration.default(600_000),
  stopAfterMoves: integerInRange(1, 1000).optional(),
  priority: integerInRange(-1_000_000, 1_000_000).default(0),
  weight: integerInRange(0).default(0),
  dependsOn: oneOrMore(field.name).default([]),
  excludes: oneOrMore(field.name).default([]),
  exclusive: booleanValue.optional(),
  answers: choice('whole', 'in-order').default('whole'),
  onFailure: choice('halt', 'kill').default('halt'),
  forceHalt: booleanValue.default(false),
  givesWay: booleanValue.default(false),
  drain: drainTime.optional(),
  onDrain: field.program.optional(),
  resetConnections: booleanValue.default(true),
  // batond does not have the capability to bind a port below 1024.
  probePort: integerInRange(1024, 65_535).optional(),
  checks: z.array(check, 'a list of checks such as [{ tcp: 80 }]').default([]),
  ports: portsSchema.optional(),
  reachability: reachabilitySchema.optional(),
  hooks: z.array(hookSchema, 'a list such as [{ on: active, command: /usr/local/bin/promote }]').default([]),
  copy: z.array(copyJobSchema, 'a list such as [{ path: /srv/www }]').default([]),
  drill: drillPlanSchema.optional(),
  providerAddresses: z.array(providerAddressSchema, 'a list of provider addresses').default([]),
  resources: z.array(resource, 'a list of resources').min(1, 'at least one resource').optional(),
}).refine(
  (it) => it.resources !== undefined || it.providerAddresses.length > 0,
  field.multiKeyValidationOptions(
    'a package needs the key resources, such as resources: [{ address: 10.77.0.100, net: public }]',
  ),
);

const fenceAgent = mapping({
  agent: field.fenceAgentName.optional(),
  parameters: field.agentParametersSchema,
  plugs: recordByName(
    field.name,
    z.string('a plug name or number'),
    'a mapping from nodes to plugs, such as { alpha: 3, beta: 4 }',
  ).optional(),
  command: field.command.optional(),
  nodes: oneOrMore(field.name).optional(),
  action: choice('off', 'reboot').default('off'),
  unfence: choice('heard', 'manual').default('heard'),
  cuts: choice('power', 'storage', 'ports').optional(),
  timeout: field.durationOfAtLeastOneSecond.optional(),
})
  .refine(
    (it) => (it.agent === undefined) !== (it.command === undefined),
    field.multiKeyValidationOptions('a fence agent needs exactly one of the keys agent and command'),
  )
  .refine(
    (it) => it.agent !== undefined || (it.plugs === undefined && Object.keys(it.parameters).length === 0),
    field.multiKeyValidationOptions(
      'the keys parameters and plugs cannot be combined with the key command; a fence command receives only the action and the node name, as its last arguments',
    ),
  );

const watchdog = mapping({
  device: field.absolutePath.default('/dev/watchdog'),
  timeout: field.durationOfAtLeastOneSecond
    .refine((ms) => ms % 1000 === 0, 'a whole number of seconds, such as 30s')
    .default(30_000),
});

const log = mapping({
  level: choice('trace', 'debug', 'info', 'warn', 'error').default('info'),
  format: choice('json', 'text').default('json'),
  file: field.absolutePath.optional(),
  keep: integerInRange(1, 1000).default(7),
});

/** Returns the file's schema for these network names, which are needed because they are also the keys of each node. */
export function clusterSchema(nets: readonly string[]) {
  return mapping(
    {
      cluster: field.name,
      key: field.absolutePath,
      nets: recordByName(netName, net, 'a mapping from names to networks, such as { public: {} }'),
      nodes: recordByName(field.name, node(nets), 'a mapping from names to nodes'),
      timing: timing.default('default'),
      quorum: quorum.optional(),
      onTargetLoss: choice('surrender', 'keep').default('surrender'),
      fence: choice('gate', 'lifetime', 'none').default('gate'),
      fenceAgents: z.array(fenceAgent, 'a list of fence agents').default([]),
      watchdog: watchdog.optional(),
      packages: recordByName(field.name, pack, 'a mapping from names to packages').default({}),
      commandsFrom: choice('any-node', 'local-file').default('any-node'),
      port: integerInRange(1, 65_535).default(7789),
      log: log.prefault({}),
      group: field.nonEmptyString.optional(),
      readGroup: field.nonEmptyString.optional(),
      agentGroup: field.nonEmptyString.optional(),
      record: booleanValue.default(false),
      console: webConsoleSchema.optional(),
      notify: z.array(notificationSchema, 'a list such as [{ webhook: "http://127.0.0.1:9000/alert" }]').default([]),
      switches: recordByName(
        field.name,
        z.array(field.nodeDotNicSchema, 'a list of interfaces such as [alpha.eth0, beta.eth0]'),
        'a mapping from switch names to lists of interfaces',
      ).default({}),
    },
    'a YAML mapping with at least the keys cluster, key, nets and nodes',
  );
}

export type ParsedNodeNetSection = z.output<typeof nodeNet>;
export type ParsedClusterConfig = z.output<ReturnType<typeof clusterSchema>>;
