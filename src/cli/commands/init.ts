import { Args, Flags } from '@oclif/core';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { runBatonCommand } from '../../companion/console/child-command.js';
import type { Cluster, IpPrefix } from '../../config/cluster.js';
import { writeNewKeyFile } from '../../config/key.js';
import { endpointOfCheck } from '../../config/model/check-endpoint.js';
import { parseCluster, readClusterText } from '../../config/parse.js';
import { replaceFileSync } from '../../config/replace-file.js';
import { isHostPrefix, parseAddress, parsePrefix } from '../../config/values/address.js';
import { floatingAddressesOfPackage, floatingAddressStrings } from '../../core/takeover/floating-address.js';
import { listDefaultGateways, listHostNics } from '../../host/host.js';
import { CommandFailure, EXIT } from '../command.js';
import { readStatus } from '../cutover/context.js';
import { GenerateConfigCommand, interfaceFlag, nodeFlag, type SetupResult } from '../generate-config-command.js';
import { CHECK_FORMS, parseCheckFlag, type CheckSetting } from '../setup/check-flag.js';
import type { ConfigDraft } from '../setup/draft.js';
import {
  draftFirstPackage,
  isCreatedByInit,
  isUneditedSinceInit,
  PACKAGE_NAME,
  withChecks,
} from '../setup/init-draft.js';
import { localNodeOf, pathArguments, startDaemon, type LocalNode } from '../setup/local-daemon.js';
import { findNetOfAddress, formatPrefix } from '../setup/network-choice.js';
import { findPauseCause } from '../../host/pause-cause.js';
import { assertHostIsReady, assertNoEarlierCluster, findLocalUse, findRemoteUse } from '../setup/preconditions.js';
import { waitForStatus, waitUntilSettled } from '../setup/protection.js';
import { withoutSilentGateways } from '../setup/silent-gateways.js';
import { isKeepalivedRunning } from '../setup/start-advice.js';
import { allNotes } from '../setup/survey.js';
import { allOrNothing, isPathTaken, type UndoList } from '../setup/undo.js';

const APPLY_WITHIN_MS = 120_000;

interface InitRequest {
  self: LocalNode;
  addresses: IpPrefix[];
  checks: CheckSetting[];
  cluster: string | undefined;
  interfaces: string[];
}

export default class Init extends GenerateConfigCommand {
  static override summary = 'Create a cluster with a virtual IP on this host, and start batond';
  static override description = [
    'Finds the interface and the router of the address, and makes sure that no machine answers for it. The command then writes the configuration file and the cluster key, checks this host, and starts batond. Without systemd, batond starts in the background. To add the second server, run "baton join" there.',
    'If a step fails, the earlier steps are undone. The command refuses a configuration file or key that it did not write. You can repeat it, also with other checks as long as its file is unchanged.',
  ].join('\n\n');
  static override examples = [
    '<%= config.bin %> <%= command.id %> 192.168.1.53 --check dns:example.lan',
    '<%= config.bin %> <%= command.id %> 10.77.0.100 fd77::100 --check http://127.0.0.1/health',
    "<%= config.bin %> <%= command.id %> 10.77.0.100 --check 'command:pg_isready -q' --dry-run",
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
    interface: interfaceFlag('the one whose subnet contains the address'),
    node: nodeFlag,
    cluster: Flags.string({ description: 'Name of the cluster (default: the node name)' }),
    'no-start': Flags.boolean({ description: 'Write the files and check the host, but do not start batond' }),
    'dry-run': Flags.boolean({ description: 'Print the configuration file, without changing anything' }),
  };

  async run(): Promise<SetupResult> {
    const { argv, flags } = await this.parse(Init);
    const self = localNodeOf(flags);
    const request: InitRequest = {
      self,
      addresses: (argv as string[]).map(requireAddress),
      checks: (flags.check ?? []).map(parseCheckFlag),
      cluster: flags.cluster,
      interfaces: flags.interface ?? [],
    };
    const before = isPathTaken(self.config) ? readClusterText(self.config) : null;
    const draft = before === null ? await this.draftNewFile(request) : this.draftRepetition(before, request);
    const cluster = parseCluster(draft.text, self.config);
    assertChecksAreLocal(cluster);
    if (before === null) await assertAddressesAreFree(cluster, self);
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
        undo.add('the new checks may be active', async () => {
          replaceFileSync(self.config, before);
          if (wasRunning) await this.apply(self);
        });
      }
      await assertHostIsReady(cluster, self, (line) => this.logToStderr(line));
      if (before === null) this.log(`Wrote ${self.config} and ${cluster.key}.`);
      else this.log(`${draft.text === before ? 'Kept' : 'Replaced the checks in'} ${self.config}.`);
      if (starts) await this.start(cluster, self, undo);
      else if (wasRunning && draft.text !== before) await this.apply(self);
    });
    if (endsContainer && !wasRunning)
      this.log('batond was not started, because this container ends now. Start one with the command "baton daemon".');
    if (starts || (wasRunning && draft.text !== before)) await waitUntilSettled(cluster, self);
    return { ...draft, written: self.config, protection: await this.reportProtection(cluster, self) };
  }

  private async draftNewFile({ self, addresses, checks, cluster, interfaces }: InitRequest): Promise<ConfigDraft> {
    const key = join(dirname(self.config), 'cluster.key');
    if (isPathTaken(key))
      throw new CommandFailure(
        `${key} already exists, and "baton init" did not write it\nIf no cluster needs that key, remove it and retry.`,
      );
    await assertNoEarlierCluster(self);
    const wanted = addresses.map(({ address }) => address);
    const survey = await withoutSilentGateways(await this.surveyHost(wanted, { interfaces, addresses: wanted }));
    const { nets } = survey;
    const host = await listHostNics();
    const placed = addresses.map((prefix) => ({
      address: isHostPrefix(prefix) ? prefix.address : formatPrefix(prefix),
      net: findNetOfAddress(nets, host, prefix.address) ?? nets[0]!,
    }));
    await assertNotOwnOrRouter(wanted);
    const options = { cluster: cluster ?? self.name, key, node: self.name, pauseCause: findPauseCause() };
    const draft = { text: draftFirstPackage(options, nets, { addresses: placed, checks }), notes: allNotes(survey) };
    this.assertValid(draft);
    return draft;
  }

  /** Returns the existing file, with other checks if the request has them. Throws if the request asks for more. */
  private draftRepetition(text: string, request: InitRequest): ConfigDraft {
    const { config } = request.self;
    const editAdvice = 'To change the cluster, edit that file, and run: baton apply';
    if (!isCreatedByInit(text))
      throw new CommandFailure(`${config} already exists, and "baton init" did not write it\n${editAdvice}`);
    const present = parseCluster(text, config);
    const difference = findDifference(present, request);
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

function requireAddress(text: string): IpPrefix {
  const prefix = parsePrefix(text, true);
  if (prefix !== null) return prefix;
  throw new CommandFailure(
    `found "${text}"; expected an IP address such as 192.168.1.53\nIf it is part of a check, put the whole check in quotes.`,
    EXIT.usage,
  );
}

/** Returns what the file has instead of the requested settings, or null. It ignores the checks. */
function findDifference(present: Cluster, { self, addresses, cluster, interfaces }: InitRequest): string | null {
  const hasPackage = present.packages.some(({ name }) => name === PACKAGE_NAME);
  const served = hasPackage ? floatingAddressesOfPackage(present, PACKAGE_NAME).map(({ prefix }) => prefix) : [];
  const listOf = (prefixes: IpPrefix[]): string => prefixes.map(formatPrefix).sort().join();
  if (listOf(served) !== listOf(addresses))
    return `other virtual IPs (${floatingAddressStrings(present).join(', ') || 'none'})`;
  const own = present.nodes.find(({ name }) => name === self.name);
  if (own === undefined) return `no node named ${self.name}`;
  if (cluster !== undefined && cluster !== present.name) return `the cluster name ${present.name}`;
  const primaries = own.nets.map(({ primary }) => primary);
  return interfaces.every((name) => primaries.includes(name)) ? null : `the interface ${primaries.join(', ')}`;
}

function assertChecksAreLocal(cluster: Cluster): void {
  for (const { target } of cluster.packages.find(({ name }) => name === PACKAGE_NAME)?.checks ?? []) {
    const host = parseAddress(endpointOfCheck(target)?.host ?? '')?.address;
    if (host !== undefined && floatingAddressStrings(cluster).includes(host))
      throw new CommandFailure(
        `a check of the virtual IP ${host} would also pass on a server whose own service is down; check 127.0.0.1 instead`,
        EXIT.usage,
      );
  }
}

function addressInUse(problem: string): CommandFailure {
  const advice = isKeepalivedRunning()
    ? 'To take the address over from keepalived, see "baton import --help".'
    : 'Choose an unused address. If a baton cluster serves this one, add this host to it with "baton join".';
  return new CommandFailure(`${problem}\n${advice}`);
}

/** This precedes the validation of the file, whose messages would name keys that the user has never seen. */
async function assertNotOwnOrRouter(wanted: readonly string[]): Promise<void> {
  const gateway = (await listDefaultGateways()).find(({ address }) => wanted.includes(address));
  if (gateway) throw addressInUse(`${gateway.address} is already in use by the router`);
  const use = await findLocalUse(wanted);
  if (use !== null) throw addressInUse(use);
}

async function assertAddressesAreFree(cluster: Cluster, self: LocalNode): Promise<void> {
  const use = await findRemoteUse(cluster, self.name);
  if (use !== null) throw addressInUse(use);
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
