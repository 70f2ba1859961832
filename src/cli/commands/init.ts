import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { Args, Errors, Flags, type Interfaces } from '@oclif/core';
import type { Cluster } from '../../base/cluster.js';
import { isLinkLocal } from '../../base/ip.js';
import { runBatonCommand } from '../../companion/console/child-command.js';
import { writeNewKeyFile } from '../../config/key.js';
import { parseCluster, readClusterText } from '../../config/parse.js';
import { replaceFileSync } from '../../config/replace-file.js';
import { warnAboutArpInspection } from '../../config/rules/warnings.js';
import { isHostPrefix, subnetCidr } from '../../config/values/address.js';
import { hasStandby } from '../../core/takeover/host/involvement.js';
import { listDefaultGateways, type DefaultGateway } from '../../host/host.js';
import { findPauseCause } from '../../host/pause-cause.js';
import { joinWithAnd } from '../../render/text/words.js';
import { CommandFailure, EXIT } from '../command.js';
import { readStatus } from '../cutover/context.js';
import {
  GenerateConfigCommand,
  interfaceFlag,
  nodeFlag,
  standbyFlag,
  type SetupResult,
} from '../generate-config-command.js';
import { assertChecksAreLocal, CHECK_FORMS, parseCheckFlag } from '../setup/check-flag.js';
import { newClusterName } from '../setup/cluster-name.js';
import { allNotes, type ConfigDraft } from '../setup/draft.js';
import {
  adviseOnRoutes,
  defaultRouteVia,
  isSameAddress,
  parseGivenAddress,
  placeRouter,
  placeVirtualIp,
  withRoles,
  type PlacedAddress,
} from '../setup/init-addresses.js';
import {
  draftFirstPackage,
  isCreatedByInit,
  isUneditedSinceInit,
  draftMonitor,
  withChecks,
} from '../setup/init-draft.js';
import { findOtherAddresses, findOtherName, findOtherWatchedNics, type InitRequest } from '../setup/init-request.js';
import { localNodeOf, pathArguments, startDaemon, type LocalNode } from '../setup/local-daemon.js';
import { notesOnMonitorNode } from '../setup/monitor-advice.js';
import { extendMonitor } from '../setup/monitor-extension.js';
import { forMonitor, type NamedNet } from '../setup/monitor-nets.js';
import { chosenInterfaces, refuseInterfaceAsAddress } from '../setup/named-interfaces.js';
import { chooseNetworks, findNetOfAddress, formatPrefix } from '../setup/network-choice.js';
import {
  assertHostIsReady,
  assertNoEarlierCluster,
  findLocalUse,
  findRemoteUse,
  virtualIpsOn,
} from '../setup/preconditions.js';
import { waitForStatus, waitUntilSettled } from '../setup/protection.js';
import { withoutSilentGateways } from '../setup/silent-gateways.js';
import { isKeepalivedRunning } from '../setup/start-advice.js';
import { allOrNothing, isPathTaken, type UndoList } from '../setup/undo.js';

type InitFlags = Interfaces.InferredFlags<typeof Init.flags & typeof Init.baseFlags>;

const APPLY_WITHIN_MS = 120_000;

const NOT_FROM_INIT = 'already exists, and "baton init" did not write it';
const BOTH_FORMS = `init needs a virtual IP, or --monitor:
  baton init 192.168.1.53   # serves an address that fails over
  baton init --monitor      # only watches the links between hosts`;

export default class Init extends GenerateConfigCommand {
  static override summary = 'Create a cluster with a virtual IP, or a link monitor, and start batond';
  static override description = [
    'Finds the interface and the router of the address, and makes sure that no machine answers for it. The command then writes the configuration file and the cluster key, checks this host, and starts batond. Without systemd, batond starts in the background. To add the second server, run "baton join" there.',
    'With --monitor, the cluster has no virtual IP, and only watches the links of every interface that has an address. batond then changes no network setting, unless you add --standby. To give a monitor a virtual IP later, run "baton init ADDRESS", which prints the lines to add.',
    'If a step fails, the earlier steps are undone. The command refuses a configuration file or key that it did not write. Until you edit the file or a server joins, you can repeat the command to replace the addresses and checks.',
    'For a gateway pair, give an address on each network. One public address is enough: write it as ADDRESS/LENGTH%INTERFACE, and name its router with --gateway. A link-local address names its interface in the same way. Uplinks that use DHCP or PPPoE are not supported.',
  ].join('\n\n');
  static override usage = ['<%= command.id %> ADDRESS... [FLAGS]', '<%= command.id %> --monitor [FLAGS]'];
  static override examples = [
    '<%= config.bin %> <%= command.id %> 192.168.1.53 --check dns:example.lan',
    '<%= config.bin %> <%= command.id %> 10.77.0.100 fd77::100 --check http://127.0.0.1/health',
    "<%= config.bin %> <%= command.id %> 10.77.0.100 --check 'command:pg_isready -q' --dry-run",
    '<%= config.bin %> <%= command.id %> 10.77.0.100 fe80::1%eth0 203.0.113.100/24%eth1 --gateway 203.0.113.254',
    '<%= config.bin %> <%= command.id %> --monitor',
  ];
  static override strict = false;
  static override args = {
    address: Args.string({ description: 'Unused IP address that becomes the virtual IP; repeatable', required: true }),
  };
  static override flags = {
    check: Flags.string({
      description: `Health check that a server must pass: ${CHECK_FORMS}`,
      multiple: true,
      multipleNonGreedy: true,
    }),
    gateway: Flags.string({
      description: 'Router for a default route that moves with the virtual IPs; repeat it for IPv6',
      multiple: true,
      multipleNonGreedy: true,
    }),
    monitor: Flags.boolean({
      description: 'Only watch the links between hosts, without a virtual IP',
      exclusive: ['check', 'gateway'],
    }),
    standby: standbyFlag,
    interface: interfaceFlag('the one whose subnet contains the address, or all with --monitor'),
    node: nodeFlag,
    cluster: Flags.string({
      description:
        'Name of the cluster (default: the first address or subnet and a random suffix, as in vip-10-0-0-100-k3x9q)',
    }),
    'no-start': Flags.boolean({ description: 'Write the files and check the host, but do not start batond' }),
    'dry-run': Flags.boolean({ description: 'Print the configuration file, without changing anything' }),
  };

  async run(): Promise<SetupResult> {
    const { argv, flags } = await this.parseEitherForm();
    await refuseInterfaceAsAddress(argv);
    const self = localNodeOf(flags);
    const request: InitRequest = {
      self,
      isMonitor: flags.monitor,
      wantsStandby: flags.standby,
      addresses: argv.map(parseGivenAddress),
      routers: (flags.gateway ?? []).map(parseGivenAddress),
      checks: (flags.check ?? []).map(parseCheckFlag),
      cluster: flags.cluster,
      interfaces: await chosenInterfaces(flags),
    };
    const before = isPathTaken(self.config) ? readClusterText(self.config) : null;
    const draft = await (before === null ? this.draftNewFile(request) : this.draftRepetition(before, request));
    const cluster = parseCluster(draft.text, self.config);
    if (draft.text !== before) await assertChecksAreLocal(cluster, self.name);
    for (const { text } of warnAboutArpInspection(cluster)) this.logToStderr(`warning: ${text}`);
    if (flags['dry-run']) return this.writeOrPrint(draft, null);
    this.logNotes(draft.notes);
    const wasRunning = (await readStatus(self)) !== null;
    // A container ends with its first process, and would take batond with it.
    const endsContainer = process.pid === 1;
    const starts = !wasRunning && !flags['no-start'] && !endsContainer;
    await allOrNothing(async (undo) => {
      if (before === null) {
        createFiles(self.config, draft.text, cluster.key, undo);
      } else if (draft.text !== before) {
        replaceFileSync(self.config, draft.text);
        undo.add('the new file may be active', async () => {
          replaceFileSync(self.config, before);
          if (wasRunning) await this.apply(self);
        });
      }
      await assertHostIsReady(cluster, self, (line) => this.logToStderr(line));
      if (before === null) this.log(`Wrote ${self.config} and ${cluster.key}.`);
      else this.log(`${draft.text === before ? 'Kept' : 'Replaced'} ${self.config}.`);
      if (starts) await this.start(cluster, self, undo);
      else if (wasRunning && draft.text !== before) await this.apply(self);
    });
    if (endsContainer && !wasRunning) {
      this.log('batond was not started, because this container ends now. Start one with the command "baton daemon".');
    }
    if (starts || (wasRunning && draft.text !== before)) await waitUntilSettled(cluster, self);
    return { ...draft, written: self.config, protection: await this.reportProtection(cluster, self) };
  }

  /** The address stays a required argument of the first form, because scripts may pipe it in. */
  private async parseEitherForm(): Promise<{ argv: string[]; flags: InitFlags }> {
    const isMonitor = this.argv.includes('--monitor');
    const args: Interfaces.ArgInput = isMonitor ? {} : Init.args;
    const form = { args, baseFlags: Init.baseFlags, flags: Init.flags, enableJsonFlag: true, strict: false };
    const { argv, flags } = await this.parse(form).catch((error: unknown) => {
      const lacksAddress = error instanceof Errors.CLIError && 'args' in error;
      throw lacksAddress ? new CommandFailure(BOTH_FORMS, EXIT.usage) : error;
    });
    if (isMonitor && argv.length > 0) {
      throw new CommandFailure(
        `--monitor takes no address, but found "${String(argv[0])}"\nTo watch only some networks, name each with --interface. To serve a virtual IP, omit --monitor.`,
        EXIT.usage,
      );
    }
    return { argv: argv as string[], flags };
  }

  private async draftNewFile(request: InitRequest): Promise<ConfigDraft> {
    const key = join(dirname(request.self.config), 'cluster.key');
    if (isPathTaken(key)) {
      throw new CommandFailure(
        `${key} already exists, and "baton init" did not write it\nIf no cluster needs that key, remove it and retry.`,
      );
    }
    await assertNoEarlierCluster(request.self);
    return request.isMonitor ? this.draftMonitorFile(request, key, []) : this.draftFile(request, key, []);
  }

  /** `watched` has the networks of an earlier run. */
  private async draftMonitorFile(
    request: InitRequest,
    key: string,
    watched: readonly NamedNet[],
  ): Promise<ConfigDraft> {
    const { self, interfaces, wantsStandby } = request;
    const { found, host } = await this.surveyHost([], interfaces);
    const chosen = interfaces.length === 0 ? found : chooseNetworks(found, host, { interfaces, addresses: [] });
    const survey = await withoutSilentGateways(forMonitor(chosen, wantsStandby, watched));
    const [subnet] = subnetCidr(survey.nets[0]!.addresses[0]!).split('/');
    const cluster = request.cluster ?? newClusterName(subnet!, 'links');
    const options = { cluster, key, node: self.name, pauseCause: findPauseCause() };
    const draft = { text: draftMonitor(options, survey.nets), notes: allNotes(survey) };
    this.assertValid(draft);
    draft.notes.push(
      ...notesOnMonitorNode({ ...options, cluster: parseCluster(draft.text), survey: chosen, wantsStandby }),
    );
    return draft;
  }

  /** `served` has the virtual IPs of an earlier run, which this host may hold. */
  private async draftFile(request: InitRequest, key: string, served: PlacedAddress[]): Promise<ConfigDraft> {
    const { self, addresses, checks, cluster = newClusterName(addresses[0]!.address), interfaces } = request;
    const also = addresses.flatMap(({ nic }) => nic ?? []);
    const wanted = addresses.filter((it) => !it.nic && !isLinkLocal(it.address)).map(({ address }) => address);
    const { found, host } = await this.surveyHost(wanted, [...interfaces, ...also]);
    const chosen = chooseNetworks(found, host, { interfaces, addresses: wanted, also });
    const placed = addresses.map((it) =>
      placeVirtualIp(it, chosen.nets, findNetOfAddress(chosen.nets, host, it.address)),
    );
    const routers = request.routers.map((it) => placeRouter(it, placed));
    const gateways = await listDefaultGateways();
    const added = placed.filter((it) => !served.some((old) => isSameAddress(it, old)));
    await assertAddressesAreFree(added, routers.length === 0 ? gateways : []);
    const nets = chosen.nets.map((net) => withRoles(net, placed, routers));
    const survey = await withoutSilentGateways({ ...chosen, nets });
    const options = { cluster, key, node: self.name, pauseCause: findPauseCause() };
    const text = draftFirstPackage(options, survey.nets, {
      addresses: placed.map((it) => ({
        address: isHostPrefix(it) ? it.address : formatPrefix(it),
        net: survey.nets.find(({ primary }) => primary === it.nic)!,
      })),
      routes: routers.map(defaultRouteVia),
      checks,
    });
    const draft = { text, notes: [...allNotes(survey), ...adviseOnRoutes(nets, routers, gateways)] };
    this.assertValid(draft);
    return draft;
  }

  /** Returns the existing file, or its replacement if the request differs. Throws if that would discard other changes. */
  private async draftRepetition(text: string, request: InitRequest): Promise<ConfigDraft> {
    const { self, isMonitor } = request;
    const extendsRunningMonitor = !isMonitor && (await readStatus(self))?.packages.length === 0;
    if (!isCreatedByInit(text) && !extendsRunningMonitor) refuseFile(self, NOT_FROM_INIT);
    const present = parseCluster(text, self.config);
    const otherName = findOtherName(present, request);
    if (otherName !== null) refuseFile(self, `already exists, with ${otherName}`);
    if (isMonitor) return this.draftMonitorAgain(text, present, request);
    if (present.packages.length === 0) return this.refuseWithMissingLines(text, present, request);
    if (!isCreatedByInit(text)) refuseFile(self, NOT_FROM_INIT);
    const difference = findOtherAddresses(present, request);
    if (difference !== null && isUneditedSinceInit(text)) {
      return this.draftFile({ ...request, cluster: present.name }, present.key, virtualIpsOn(present, self.name));
    }
    if (difference !== null) refuseFile(self, `already exists, with ${difference}`);
    const draft = { text: withChecks(text, request.checks), notes: [] };
    this.assertValid(draft);
    if (isDeepStrictEqual(parseCluster(draft.text).packages, present.packages)) return { text, notes: [] };
    if (isUneditedSinceInit(text)) return draft;
    refuseFile(self, 'has other checks, and has changed since "baton init" wrote it');
  }

  private async draftMonitorAgain(text: string, present: Cluster, request: InitRequest): Promise<ConfigDraft> {
    const { self } = request;
    if (present.packages.length > 0) {
      refuseFile(self, 'already exists, with packages. That cluster watches its links too');
    }
    if (request.wantsStandby) await this.refuseLaterStandby(present, self.name);
    const listed = present.nodes.find(({ name }) => name === self.name)!;
    // A new survey would take a standby interface that is in use for the primary.
    if (isUneditedSinceInit(text) && !hasStandby(listed)) {
      return this.draftMonitorFile({ ...request, cluster: present.name }, present.key, listed.nets);
    }
    const otherNics = findOtherWatchedNics(present, request);
    if (otherNics !== null) refuseFile(self, `already exists, with ${otherNics}`);
    return { text, notes: [] };
  }

  /** A virtual IP changes the settings of all hosts, so an operator has to add it. Standard output gets only the lines to add. */
  private async refuseWithMissingLines(text: string, present: Cluster, request: InitRequest): Promise<never> {
    const { self } = request;
    const fresh = await this.draftFile({ ...request, cluster: present.name }, present.key, []);
    const { instruction, lines, notes, result } = extendMonitor(text, fresh.text, self);
    this.assertValid({ text: result, notes });
    await assertChecksAreLocal(parseCluster(result), self.name);
    const offline =
      (await readStatus(self))?.peers.flatMap(({ node, health }) => (health === 'alive' ? [] : node)) ?? [];
    if (offline.length > 0 && present.nodes.length > 2) {
      notes.push(
        `warning: the package first starts when all nodes are online, so start or remove ${joinWithAnd(offline)}`,
      );
    }
    const last = [...notes, 'Nothing was changed. After the edit, run: baton apply'];
    if (this.jsonEnabled()) throw new CommandFailure([instruction, lines, ...last].join('\n'));
    this.logToStderr(instruction);
    this.logFile(`\n${lines}\n`);
    throw new CommandFailure(last.join('\n'));
  }

  private async start(cluster: Cluster, self: LocalNode, undo: UndoList): Promise<void> {
    await startDaemon(self, undo, (line) => this.log(line));
    // In a larger cluster, the address depends on the other nodes.
    if (cluster.nodes.length > 1 || cluster.packages.length === 0) return;
    this.log('Waiting for batond to serve the address ...');
    await waitForStatus(cluster, self, undo.signal, ({ packages, alarms }) => {
      const conflict = alarms.find(({ what }) => what === 'address-in-use');
      if (conflict) throw new CommandFailure(conflict.text);
      if (packages.every(({ state, isStopped }) => state === 'running' || isStopped)) return null;
      return ['batond started, but does not serve the address', ...alarms.map(({ text }) => text)].join('\n');
    });
  }

  private async apply(self: LocalNode): Promise<void> {
    this.log('Applying the configuration ...');
    const args = ['apply', '--no-rehearsal', ...pathArguments(self)];
    const { ok, stderr } = await runBatonCommand(args, { timeoutMs: APPLY_WITHIN_MS });
    if (!ok) throw new CommandFailure(stderr.trim().replace(/^baton: /gm, ''));
  }
}

function refuseFile({ config }: LocalNode, problem: string): never {
  throw new CommandFailure(`${config} ${problem}\nTo change the cluster, edit that file, and run: baton apply`);
}

/** This precedes the validation of the file, whose messages would name keys that the user has never seen. */
async function assertAddressesAreFree(wanted: PlacedAddress[], gateways: DefaultGateway[]): Promise<void> {
  const router = gateways.find((gateway) => wanted.some((it) => isSameAddress(it, gateway)));
  const use = router
    ? `${router.address} is already in use by the router`
    : ((await findLocalUse(wanted)) ?? (await findRemoteUse(wanted)));
  if (use === null) return;
  const advice = isKeepalivedRunning()
    ? 'To take the address over from keepalived, see "baton import --help".'
    : 'Choose an unused address that does not come from DHCP or PPPoE. If a baton cluster serves this one, add this host to it with "baton join".';
  throw new CommandFailure(`${use}\n${advice}`);
}

/** The key comes first and is created exclusively, so that only one of two simultaneous commands goes on. */
function createFiles(config: string, text: string, key: string, undo: UndoList): void {
  undo.makeFolder(dirname(config));
  writeNewKeyFile(key);
  undo.removeOnUndo(key);
  if (isPathTaken(config)) throw new CommandFailure(`${config} was created while this command was running`);
  replaceFileSync(config, text, { mode: 0o640 });
  undo.removeOnUndo(config);
}
