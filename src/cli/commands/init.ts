import { Args, Flags } from '@oclif/core';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { runBatonCommand } from '../../companion/console/child-command.js';
import type { Cluster } from '../../config/cluster.js';
import { warnAboutArpInspection } from '../../config/rules/warnings.js';
import { routeOfResource } from '../../config/host-commands.js';
import { writeNewKeyFile } from '../../config/key.js';
import { parseCluster, readClusterText } from '../../config/parse.js';
import { replaceFileSync } from '../../config/replace-file.js';
import { isHostPrefix } from '../../config/values/address.js';
import { isLinkLocal } from '../../core/wire/ip.js';
import { listDefaultGateways, type DefaultGateway } from '../../host/host.js';
import { newClusterName } from '../setup/cluster-name.js';
import { CommandFailure } from '../command.js';
import { readStatus } from '../cutover/context.js';
import { GenerateConfigCommand, interfaceFlag, nodeFlag, type SetupResult } from '../generate-config-command.js';
import { assertChecksAreLocal, CHECK_FORMS, parseCheckFlag, type CheckSetting } from '../setup/check-flag.js';
import { allNotes, type ConfigDraft } from '../setup/draft.js';
import {
  adviseOnRoutes,
  defaultRouteVia,
  isSameAddress,
  parseGivenAddress,
  placeRouter,
  placeVirtualIp,
  withRoles,
  type GivenAddress,
  type PlacedAddress,
} from '../setup/init-addresses.js';
import {
  draftFirstPackage,
  isCreatedByInit,
  isUneditedSinceInit,
  PACKAGE_NAME,
  withChecks,
} from '../setup/init-draft.js';
import { localNodeOf, pathArguments, startDaemon, type LocalNode } from '../setup/local-daemon.js';
import { chooseNetworks, findNetOfAddress, formatPrefix } from '../setup/network-choice.js';
import { findPauseCause } from '../../host/pause-cause.js';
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

const APPLY_WITHIN_MS = 120_000;

interface InitRequest {
  self: LocalNode;
  addresses: GivenAddress[];
  routers: GivenAddress[];
  checks: CheckSetting[];
  cluster: string | undefined;
  interfaces: string[];
}

export default class Init extends GenerateConfigCommand {
  static override summary = 'Create a cluster with a virtual IP on this host, and start batond';
  static override description = [
    'Finds the interface and the router of the address, and makes sure that no machine answers for it. The command then writes the configuration file and the cluster key, checks this host, and starts batond. Without systemd, batond starts in the background. To add the second server, run "baton join" there.',
    'If a step fails, the earlier steps are undone. The command refuses a configuration file or key that it did not write. Until you edit the file or a server joins, you can repeat the command to replace the addresses and checks.',
    'For a gateway pair, give an address on each network. One public address is enough: write it as ADDRESS/LENGTH%INTERFACE, and name its router with --gateway. A link-local address names its interface in the same way. Uplinks that use DHCP or PPPoE are not supported.',
  ].join('\n\n');
  static override examples = [
    '<%= config.bin %> <%= command.id %> 192.168.1.53 --check dns:example.lan',
    '<%= config.bin %> <%= command.id %> 10.77.0.100 fd77::100 --check http://127.0.0.1/health',
    "<%= config.bin %> <%= command.id %> 10.77.0.100 --check 'command:pg_isready -q' --dry-run",
    '<%= config.bin %> <%= command.id %> 10.77.0.100 fe80::1%eth0 203.0.113.100/24%eth1 --gateway 203.0.113.254',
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
    interface: interfaceFlag('the one whose subnet contains the address'),
    node: nodeFlag,
    cluster: Flags.string({
      description: 'Name of the cluster (default: the first address and a random suffix, as in vip-10-0-0-100-k3x9q)',
    }),
    'no-start': Flags.boolean({ description: 'Write the files and check the host, but do not start batond' }),
    'dry-run': Flags.boolean({ description: 'Print the configuration file, without changing anything' }),
  };

  async run(): Promise<SetupResult> {
    const { argv, flags } = await this.parse(Init);
    const self = localNodeOf(flags);
    const request: InitRequest = {
      self,
      addresses: (argv as string[]).map(parseGivenAddress),
      routers: (flags.gateway ?? []).map(parseGivenAddress),
      checks: (flags.check ?? []).map(parseCheckFlag),
      cluster: flags.cluster,
      interfaces: flags.interface ?? [],
    };
    const before = isPathTaken(self.config) ? readClusterText(self.config) : null;
    const draft = await (before === null ? this.draftNewFile(request) : this.draftRepetition(before, request));
    const cluster = parseCluster(draft.text, self.config);
    if (draft.text !== before) await assertChecksAreLocal(cluster, self.name);
    for (const { text } of warnAboutArpInspection(cluster)) this.logToStderr(`warning: ${text}`);
    if (flags['dry-run']) return this.writeOrPrint(draft, null);
    for (const note of draft.notes) this.logToStderr(`note: ${note}`);
    const wasRunning = (await readStatus(self)) !== null;
    // A container ends with its first process, and would take batond with it.
    const endsContainer = process.pid === 1;
    const starts = !wasRunning && !flags['no-start'] && !endsContainer;
    await allOrNothing(async (undo) => {
      if (before === null) createFiles(self.config, draft.text, cluster.key, undo);
      else if (draft.text !== before) {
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
    if (endsContainer && !wasRunning)
      this.log('batond was not started, because this container ends now. Start one with the command "baton daemon".');
    if (starts || (wasRunning && draft.text !== before)) await waitUntilSettled(cluster, self);
    return { ...draft, written: self.config, protection: await this.reportProtection(cluster, self) };
  }

  private async draftNewFile(request: InitRequest): Promise<ConfigDraft> {
    const key = join(dirname(request.self.config), 'cluster.key');
    if (isPathTaken(key))
      throw new CommandFailure(
        `${key} already exists, and "baton init" did not write it\nIf no cluster needs that key, remove it and retry.`,
      );
    await assertNoEarlierCluster(request.self);
    return this.draftFile(request, key, []);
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
    const { config } = request.self;
    const editAdvice = 'To change the cluster, edit that file, and run: baton apply';
    if (!isCreatedByInit(text))
      throw new CommandFailure(`${config} already exists, and "baton init" did not write it\n${editAdvice}`);
    const present = parseCluster(text, config);
    const otherName = findOtherName(present, request);
    const difference = otherName ?? findOtherAddresses(present, request);
    if (otherName === null && difference !== null && isUneditedSinceInit(text))
      return this.draftFile(
        { ...request, cluster: present.name },
        present.key,
        virtualIpsOn(present, request.self.name),
      );
    if (difference !== null) throw new CommandFailure(`${config} already exists, with ${difference}\n${editAdvice}`);
    const draft = { text: withChecks(text, request.checks), notes: [] };
    this.assertValid(draft);
    if (isDeepStrictEqual(parseCluster(draft.text).packages, present.packages)) return { text, notes: [] };
    if (isUneditedSinceInit(text)) return draft;
    throw new CommandFailure(`${config} has other checks, and has changed since "baton init" wrote it\n${editAdvice}`);
  }

  private async start(cluster: Cluster, self: LocalNode, undo: UndoList): Promise<void> {
    await startDaemon(self, undo, (line) => this.log(line));
    // In a larger cluster, the address depends on the other nodes.
    if (cluster.nodes.length > 1) return;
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

function findOtherName(present: Cluster, { self, cluster }: InitRequest): string | null {
  if (!present.nodes.some(({ name }) => name === self.name)) return `no node named ${self.name}`;
  return cluster === undefined || cluster === present.name ? null : `the cluster name ${present.name}`;
}

/** Returns what the file has instead of the requested addresses, routes and interfaces, or null. */
function findOtherAddresses(present: Cluster, { self, addresses, routers, interfaces }: InitRequest): string | null {
  const packages = present.packages.filter(({ name }) => name === PACKAGE_NAME);
  const served = virtualIpsOn({ ...present, packages }, self.name);
  const isServed = (given: GivenAddress): boolean =>
    served.some((it) => formatPrefix(it) === formatPrefix(given) && it.nic === (given.nic ?? it.nic));
  if (served.length !== addresses.length || !addresses.every(isServed))
    return `other virtual IPs (${served.map(({ address }) => address).join(', ') || 'none'})`;
  const routes = packages[0]!.resources.map(routeOfResource).filter((route) => route?.startsWith('default '));
  if (routes.join() !== routers.map(defaultRouteVia).join()) return `other routes (${routes.join(', ') || 'none'})`;
  const primaries = present.nodes.find(({ name }) => name === self.name)!.nets.map(({ primary }) => primary);
  return interfaces.every((name) => primaries.includes(name)) ? null : `the interface ${primaries.join(', ')}`;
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
