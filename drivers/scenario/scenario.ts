/**
 * Defines the schema of the scenario language: topology, configuration file, timed steps and expectations. The same
 * YAML file runs in both labs. `fault.ts` has the grammar of faults, and `scenario-run.ts` runs a scenario and checks
 * it.
 */

import * as z from 'zod';
import { name } from '../../src/config/schema/value-schemas.js';
import { duration } from './fault-argument.js';

export * from './fault.js';
export { duration, type NicRef } from './fault-argument.js';

const client = z.strictObject({
  switch: name,
  addresses: z.array(z.string()).min(1),
  /** The addresses that the client pings every millisecond. */
  probes: z.array(z.string()).default([]),
  /** The addresses to which the client keeps a TCP connection open, echoing a line every 10 ms. */
  tcp: z.array(z.string()).default([]),
  /**
   * The addresses to which the client sends a request every 4 ms, which the server answers within 40 ms. It works only
   * in the simulator.
   */
  requests: z.array(z.string()).optional(),
  /**
   * Groups of `count` TCP connections to the address `to`, which only the node that accepted them can serve. Each sends
   * a segment at the interval `every`, closes after at most `lasts`, and is then replaced. On the kernel, `every` is always 10 ms.
   */
  sessions: z
    .array(
      z.strictObject({
        to: z.string(),
        count: z.number().int().min(1).max(1000).default(1),
        every: duration.refine((ms) => ms > 0, 'a duration above zero').optional(),
        lasts: duration.optional(),
      }),
    )
    .optional(),
  /**
   * Whether the client's neighbor cache never revalidates entries, so that it learns a new MAC only from an
   * announcement.
   */
  stuck: z.boolean().default(false),
  /**
   * The client's default gateway, which is an address of a node listed in `masquerading`. The client's own address must
   * then have the full prefix length.
   */
  gateway: z.string().optional(),
});

/**
 * A device that fences nodes externally. Its command for `fenceAgents` is `/lab/NAME`, where NAME is its name in the
 * topology.
 */
const fenceDevice = z.strictObject({
  /**
   * The resource that the device cuts off. With `ports`, it disables and re-enables the node's switch ports. `storage`
   * works only in the simulator.
   */
  shuts: z.enum(['power', 'ports', 'storage']).default('ports'),
  /** The switches on which a `ports` device acts. If the list is empty, it acts on all switches. */
  switches: z.array(name).default([]),
  /** The time that a fence command takes. */
  takes: duration.default(50),
});

/** The router between the subnets of a routed network, which is also the nodes' BGP peer. It works only in the simulator. */
export const routerSchema = z.strictObject({
  /** Maps each switch to the router's addresses on it. The first of each family is the gateway of the clients there. */
  ports: z.record(name, z.array(z.string()).min(1)),
  /** The router's static routes in the syntax of `ip route add`. Each port is named after its switch. */
  routes: z.array(z.string()).default([]),
  /** The time from a change in a node's kernel until the router has changed its route. */
  updateDelay: duration.default(20),
  /** The time after which the router removes the routes of a silent node: the BGP hold time, or that of BFD. */
  holdTime: duration.default(9000),
});

/** The delays of the provider that assigns the packages' `providerAddresses`. It works only in the simulator. */
export const providerSchema = z.strictObject({
  /** The time that a claim or holder command takes. */
  answersIn: duration.default(500),
  /** The time from accepting a claim until the traffic reaches the node. */
  takes: duration.default(2000),
});

const vlanId = z.number().int().min(1).max(4094);

const topology = z.strictObject({
  switches: z.array(name).min(1),
  /** The links between switches. `left-right` connects the switches `left` and `right`. */
  trunks: z.array(z.string()).default([]),
  /** The entries of `switches` that are direct cables. Each end loses its carrier when the other is cut or off. */
  cables: z.array(name).optional(),
  /** Maps each node's NICs to the switches that they are plugged into. */
  nodes: z.record(name, z.record(z.string(), name)),
  /** Maps each node's bonds (active-backup or LACP, miimon 100) and teams to the NICs that are their ports. */
  lags: z
    .record(
      name,
      z.record(
        z.string(),
        z.strictObject({
          ports: z.array(z.string()).min(1),
          kind: z.enum(['bond', 'lacp', 'team']).default('bond'),
          /** The port to which an active-backup bond returns with its carrier. */
          primary: z.string().optional(),
          /** These apply to LACP. `hash` selects one of many ways to spread the traffic over the members. */
          minLinks: z.number().int().min(1).optional(),
          hash: z.number().int().min(0).optional(),
        }),
      ),
    )
    .default({}),
  /** Maps each node's VLAN interfaces to their ID and to the NIC or bond that they are on. It works only in the simulator. */
  vlans: z.record(name, z.record(z.string(), z.strictObject({ on: z.string(), id: vlanId }))).optional(),
  /**
   * Maps switch ports to the VLAN of their untagged frames. A port is named after what is plugged into it: `alpha.eth0`,
   * `client.eth0`, `router.SWITCH`, or a trunk, whose first switch has the port.
   */
  untagged: z.record(z.string(), vlanId).optional(),
  clients: z.record(name, client).default({}),
  fences: z.record(name, fenceDevice).default({}),
  router: routerSchema.optional(),
  provider: providerSchema.optional(),
  /**
   * The client that runs etcd, or an equivalent register in the simulator. The configuration file refers to it by the
   * client's address and port 2379. In the simulator, it may also be a node.
   */
  arbiter: name.optional(),
  /**
   * The clients that run further etcd members. This works only on a real kernel, because the simulator models etcd as a
   * single key.
   */
  members: z.array(name).default([]),
  /**
   * Whether etcd uses TLS and requires client certificates. The nodes' certificate files are added to the
   * configuration. It works only in the kernel lab.
   */
  certificates: z.boolean().optional(),
  /**
   * The kind of veth in the kernel lab. With `plain`, iflink differs from ifindex and carrier events are immediate.
   * With `physical`, they are equal, so the kernel delays carrier events as for a physical NIC.
   */
  cards: z.enum(['plain', 'physical']).default('plain'),
  /**
   * The interval at which each node's NICs update their reported counters, as tg3 does once per second. It works only
   * in the simulator.
   */
  countPauses: z.record(name, z.record(z.string(), duration)).optional(),
  /**
   * Each node's routes in the syntax of `ip route add` or `ip -6 route add`. They are added after the configured
   * addresses and before the daemon starts.
   */
  routes: z.record(name, z.array(z.string())).default({}),
  /** Each node's permanent neighbor entries, in the syntax of `ip neigh add`. */
  neighbours: z.record(name, z.array(z.string())).default({}),
  /** Each node's firewall rules for `nft -f`, loaded before the daemon starts. It works only in the kernel lab. */
  firewall: z.record(name, z.string()).default({}),
  /** The ports on which the scenario's own commands listen, so that the kernel lab starts no server there. */
  ownPorts: z.array(z.number().int().min(1).max(65_535)).optional(),
  /** The addresses that each node pings every millisecond from its own namespace, like a client. */
  asking: z.record(name, z.array(z.string())).default({}),
  /** The nodes that forward packets for other hosts with source NAT. */
  masquerading: z.array(name).optional(),
  /** The nodes whose kernel has no egress hook for packet sockets (before 5.16). It works only in the simulator. */
  oldKernels: z.array(name).optional(),
  /** The nodes whose kernel refuses the rules of relayed moves. It works only in the simulator. */
  noRelays: z.array(name).optional(),
  /**
   * A multicast stream: a receiver on the node joins the group on its primary NIC, and a client sends to the group
   * every 20 ms.
   */
  multicast: z.strictObject({ node: name, nic: z.string(), group: z.string(), from: name }).optional(),
  /**
   * Whether the configured addresses are already on the primary NICs when the daemon starts. If not, the daemon must
   * add them.
   */
  addressesAtBoot: z.boolean().default(true),
});

const health = z
  .string()
  .regex(/^(up|suspect|down)( [a-z-]+)?$/, 'an interface state such as "up", "up split" or "down carrier"');

/** The conditions that a step expects. All conditions that are given must hold. */
const expectation = z.strictObject({
  /** The time until the deadline. `withinMsOf` applies the default. */
  within: duration.optional(),
  /** Whether the conditions must hold continuously until `within` has passed, instead of just once. */
  throughout: z.boolean().default(false),
  /** Maps an address to a NIC, such as `alpha.eth1`, that must be the only one on its node to have that address. */
  carried: z.record(z.string(), z.string()).optional(),
  /** Maps a NIC such as `alpha.eth0` to the health that status must report, such as `down carrier`. */
  health: z.record(z.string(), health).optional(),
  /** Maps a bond such as `alpha.bond0` to the port states that status must report. */
  ports: z
    .record(z.string(), z.record(z.string(), z.enum(['active', 'backup', 'up', 'down', 'failed', 'untested'])))
    .optional(),
  /** The exact number of times that a node must log an event after the step, such as `alpha switch-done: 1`. */
  events: z.record(z.string(), z.number().int()).optional(),
  /** The nodes whose routes must be the same as at the start, apart from their device. */
  routesKept: z.array(name).optional(),
  /**
   * The alarms that each node must have raised. An entry matches an alarm's code (`what`), or the beginning of `what:
   * text`.
   */
  alarms: z.record(name, z.array(z.string())).optional(),
  multicast: z.boolean().optional(),
  /** The addresses that must currently answer the clients' pings. */
  answers: z.array(z.string()).optional(),
  /** The packages whose addresses must answer on a node where their service, programs and ports work. */
  served: z.array(z.string()).optional(),
  /** Maps a client and address, such as `client 10.77.0.100`, to the MAC that must be in that client's neighbor table. */
  neighbour: z.record(z.string(), z.string()).optional(),
  /**
   * The exact numbers of the clients' `requests` that are lost, and of their `sessions` that are reset, after the step.
   * It works only in the simulator.
   */
  traffic: z.strictObject({ lost: z.number().int().optional(), reset: z.number().int().optional() }).optional(),
  /** Maps a node and package, such as `beta.web`, to the number of draining connections in its status, or to null. */
  draining: z.record(z.string(), z.number().int().nullable()).optional(),
  /** Maps a node and package to the text with which its reported reason for not relaying moves must begin. */
  moveFallback: z.record(z.string(), z.string()).optional(),
  /** The addresses for which no node may answer. */
  dark: z.array(z.string()).optional(),
  /** Maps a package to the node that must answer for all its addresses on the wire, or to null for no node. */
  holder: z.record(z.string(), z.string().nullable()).optional(),
  /** Maps a node and package, such as `alpha.web`, to the number of its programs that must be running there. */
  programs: z
    .record(z.string().regex(/^[^.]+\.[^.]+$/, 'a node and a package, such as alpha.web'), z.number().int())
    .optional(),
  /**
   * The coordinator that all responding daemons must report. Null means no coordinator, and `any` means that they only
   * have to agree.
   */
  coordinator: z.string().nullable().optional(),
  /** Maps a pair such as `alpha.beta` to the health that alpha must report for beta. */
  peers: z.record(z.string(), z.enum(['alive', 'suspect', 'lost', 'left', 'unheard'])).optional(),
  /**
   * Maps a heartbeat path such as `alpha.beta.private1` to the state that alpha must report: `up`, `down` or `up
   * rerouted`.
   */
  paths: z.record(z.string(), z.string()).optional(),
  /** The alarms (by `what`) that each node must not have. An empty list means that the node must have no alarms at all. */
  noAlarms: z.record(name, z.array(z.string())).optional(),
  /** The voters that each node must report. */
  voters: z.record(name, z.array(z.string())).optional(),
  /** Maps a node to the code of its reason for waiting (`QuorumWaitCode`), or to the text with which that reason must begin. */
  waiting: z.record(name, z.string()).optional(),
  /**
   * The nodes that must have reached a steady state: they agree, and every package that they may run is running. If all
   * nodes are listed, no alarm may remain either.
   */
  peace: z.array(name).optional(),
  /**
   * The configuration revision that each node must run, with its state, such as `2 trial` (on probation, so it may
   * still be rolled back) or `2 settled` (final).
   */
  revision: z.record(name, z.string()).optional(),
  /**
   * The state that each node must report for its gate (the nftables rules that block virtual IPs without a
   * lease).
   */
  gate: z.record(name, z.enum(['open', 'closed', 'off'])).optional(),
});

const step = z
  .strictObject({
    at: duration,
    /** A sentence that is shown to the person watching the run. */
    say: z.string().optional(),
    fault: z.string().optional(),
    heal: z.string().optional(),
    /** An operator command to run on a node, such as `alpha: link switch --net public`. */
    do: z.string().optional(),
    /** An operator command like `do`, except that the run does not wait for the answer. */
    ask: z.string().optional(),
    /** The expected exit code of the `do` command. */
    exit: z.number().int().default(0),
    expect: expectation.optional(),
  })
  .refine(
    (s) => [s.say, s.fault, s.heal, s.do, s.ask, s.expect].some((x) => x !== undefined),
    'a step needs one of the keys say, fault, heal, do, ask or expect',
  );

/**
 * A time limit: either one duration, or separate ones as `{ simulator, kernel }` to allow for the jitter of a real
 * clock.
 */
const bound = z.union([duration, z.strictObject({ simulator: duration, kernel: duration })]);

export const scenarioSchema = z.strictObject({
  title: z.string(),
  /**
   * The test environments (labs) in which the scenario runs. The default is both. If a fault exists in only one of
   * them, `why` explains that.
   */
  labs: z.array(z.enum(['simulator', 'kernel'])).default(['simulator', 'kernel']),
  why: z.string().optional(),
  topology,
  /** The settings of the simulation: its PRNG seed, and whether all daemons start at the same instant. */
  world: z
    .strictObject({ seed: z.number().int(), start: z.enum(['in-turn', 'together']).default('in-turn') })
    .optional(),
  /** The configuration file without `cluster` and `key`, which the lab adds. */
  cluster: z.record(z.string(), z.unknown()),
  /**
   * The top-level configuration keys that are overridden for individual nodes. `key: other` gives a node a different
   * cluster key.
   */
  differs: z.record(name, z.record(z.string(), z.unknown())).default({}),
  /** The top-level configuration keys that the `new-file` fault replaces. */
  later: z.record(z.string(), z.unknown()).default({}),
  /** The configuration files for `plan NAME` and `apply NAME`, each given as the top-level keys that it replaces. */
  files: z.record(name, z.record(z.string(), z.unknown())).default({}),
  /** The faults that are injected before the daemons start. */
  before: z.array(z.string()).default([]),
  steps: z.array(step),
  /** The duration of the scenario. */
  until: duration,
  always: z
    .strictObject({
      /** Maps an address to the longest outage that any client may see during the whole run. */
      outage: z.record(z.string(), bound).default({}),
      /** Whether all TCP connections must be alive at the end. */
      tcp: z.boolean().default(true),
      /** Whether the run must have no interface failover at all. */
      still: z.boolean().default(false),
      /** Whether the run must have no package move and no lost lease. */
      unmoved: z.boolean().default(false),
      /**
       * The time from which only tolerable network noise is injected, so that no address or package may move (rule
       * S10). It works only in the simulator.
       */
      mildFrom: duration.optional(),
      /** Whether the simulator also computes every evaluation that a node skips (rule S23). */
      checkShortcuts: z.boolean().optional(),
      /**
       * The invariants that are not checked, because the scenario violates them on purpose and sets its own limits
       * instead.
       */
      excused: z.array(z.string().regex(/^[SL]\d+$/, 'an invariant such as S1')).default([]),
      /** The total time for which two nodes may answer for the same virtual IP. */
      twoHolders: duration.default(0),
    })
    .prefault({}),
});

export type Scenario = z.infer<typeof scenarioSchema> & {
  name: string;
  /** The configuration file that the scenario names, and what was assumed about its cluster. */
  clusterFile?: { path: string; assumed: string[]; hasTieBreaker: boolean };
  /** Maps a fault as it is written to the faults that the lab injects for it, if the topology has other names. */
  resolvedFaults?: Record<string, string[]>;
  /** What the file asks for without any effect. */
  warnings?: string[];
};
export type ScenarioStep = Scenario['steps'][number];
export type Expectation = z.infer<typeof expectation>;

const DEFAULT_WITHIN_MS = 2000;

export function withinMsOf({ within }: Expectation): number {
  return within ?? DEFAULT_WITHIN_MS;
}
