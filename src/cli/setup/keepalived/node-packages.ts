/** Translates one node's file into that node's view of the packages: one per sync group, and one per other instance. */

import { PACKAGES_MAX } from '../../../config/rules/size-limits.js';
import { translateAddresses, underlyingNic, type ImportedAddress } from './addresses.js';
import { interfaceCheck, translateTracked, withWeight, type ImportedCheck } from './checks.js';
import { translateNotifyScripts, type ImportedHook } from './hooks.js';
import { translateMail, type ImportedMail } from './mail.js';
import type { NodeFile } from './node-file.js';
import { readElection, readPeers, type Election } from './protocol.js';
import { routingNics, translateRouting, type ImportedRouting } from './routing.js';
import { warnOfIpvsScripts } from './scripts.js';
import { KeepalivedError, type KeepalivedStatement } from './statement.js';
import { readMasterDownTime, type MasterDownTime } from './timing.js';
import { listTracked } from './tracking.js';
import { noteUnimported } from './unimported.js';

/** What one node's file says about a package. */
export interface PackageView extends Election {
  node: string;
  name: string;
  at: string;
  /** The network and `virtual_router_id` of each instance, by which VRRP finds the instance on other nodes. */
  routers: string[];
  peers: string[] | null;
  masterDownTimes: MasterDownTime[];
  addresses: ImportedAddress[];
  routing: ImportedRouting[];
  checks: ImportedCheck[];
  hooks: ImportedHook[];
}

export function translateNodeFile(file: NodeFile): { views: PackageView[]; mail: ImportedMail | null } {
  const instances = namedBlocks(file, 'vrrp_instance');
  if (instances.size === 0) {
    throw new KeepalivedError(
      `${file.root.at}: the keepalived configuration has no vrrp_instance, so there is nothing to import`,
    );
  }
  const alone = new Map(instances);
  const groups = [...namedBlocks(file, 'vrrp_sync_group').values()].flatMap((head) => {
    const members = takeMembers(file, head, alone);
    if (members.length === 0) file.skip(head, 'it has no members');
    return members.length === 0 ? [] : [{ head, members }];
  });
  const units = [...groups, ...[...alone.values()].map((head) => ({ head, members: [head] }))];
  if (units.length > PACKAGES_MAX) {
    throw new KeepalivedError(
      `the keepalived configuration needs ${units.length} packages, and the limit is ${PACKAGES_MAX}`,
    );
  }
  const views = units.map(({ head, members }) => translatePackage(file, head, members));
  const mail = translateMail(file, [...groups.map(({ head }) => head), ...instances.values()]);
  warnOfIpvsScripts(file);
  noteUnimported(file);
  return { views, mail };
}

function namedBlocks(file: NodeFile, keyword: string): Map<string, KeepalivedStatement> {
  const found = new Map<string, KeepalivedStatement>();
  for (const statement of file.take(file.root, keyword)) {
    const [name] = statement.words;
    if (name === undefined) file.skip(statement, 'it has no name');
    else if (found.has(name)) file.skip(statement, 'keepalived uses only the first block with that name');
    else found.set(name, statement);
    file.noteSurplus(statement, 1);
  }
  return found;
}

/** Removes the members of a sync group from `ungrouped`, and returns them. */
function takeMembers(
  file: NodeFile,
  group: KeepalivedStatement,
  ungrouped: Map<string, KeepalivedStatement>,
): KeepalivedStatement[] {
  return file.entries(group, 'group').flatMap((entry) =>
    [entry.keyword, ...entry.words].flatMap((name) => {
      const member = ungrouped.get(name);
      ungrouped.delete(name);
      if (!member) {
        file.note(entry, `${name} is not a vrrp_instance, or is already in a group, so it was left out here`);
      }
      return member ?? [];
    }),
  );
}

function translatePackage(file: NodeFile, head: KeepalivedStatement, members: KeepalivedStatement[]): PackageView {
  const elections = members.map((it) => readElection(file, it));
  if (new Set(elections.map((it) => JSON.stringify(it))).size > 1) {
    file.note(
      head,
      `the members of ${head.words[0]} differ in state, priority or preemption; the package has the priority of ${members[0]!.words[0]}, and fails back only if all members do`,
    );
  }
  const addressLists = members.map((it) => translateAddresses(file, it));
  const addresses = addressLists.flat();
  const isIpv6 = addressLists.map((list) => list[0]?.address.includes(':') === true);
  return {
    ...elections[0]!,
    preempts: elections.every(({ preempts }) => preempts),
    preemptDelayS: Math.max(...elections.map(({ preemptDelayS }) => preemptDelayS)),
    node: file.node.name,
    name: head.words[0]!,
    at: head.at,
    routers: members.map((it, i) => {
      const family = isIpv6[i] ? 6 : 4;
      const id = file.value(it, 'virtual_router_id') ?? it.words[0];
      return `${file.netOf(file.value(it, 'interface'))?.net} ${family} ${id}`;
    }),
    peers: members.map((it) => readPeers(file, it))[0]!,
    masterDownTimes: members.map((it, i) => readMasterDownTime(file, it, isIpv6[i]!)),
    addresses,
    routing: members.flatMap((it) => translateRouting(file, it, addresses)),
    checks: translateChecks(file, head, members, new Set(addresses.map(({ net }) => net))),
    hooks: [...new Set([...members, head])].flatMap((it) => translateNotifyScripts(file, it)),
  };
}

/** `nets` holds the networks of the virtual IPs, which baton monitors without a check. */
function translateChecks(
  file: NodeFile,
  head: KeepalivedStatement,
  members: readonly KeepalivedStatement[],
  nets: ReadonlySet<string>,
): ImportedCheck[] {
  const group = members.includes(head) ? undefined : head;
  const all = [...members.flatMap((it) => listTracked(file, it, group)), ...(group ? listTracked(file, group) : [])];
  // The members of a group often track the same thing, and its weight applies to each member only once.
  const tracked = new Map(all.map((it) => [`${it.kind} ${it.entry.keyword} ${it.weight} ${it.isReversed}`, it]));
  // keepalived also tracks the interface on which an instance sends its advertisements, and those of its routes and rules.
  const primaries = members.flatMap((it) =>
    file.peek(it, 'dont_track_primary').length > 0 ? [] : (underlyingNic(file, it, file.value(it, 'interface')) ?? []),
  );
  return [
    ...[...tracked.values()].flatMap((it) => translateTracked(file, it) ?? []),
    ...[...new Set([...primaries, ...members.flatMap((it) => routingNics(file, it))])]
      .filter((nic) => !tracked.has(`interface ${nic} 0 false`))
      .map((nic) => withWeight(interfaceCheck(nic), 0)),
  ].filter((check) => !(check.required && nets.has(file.netOf(check.interface)?.net ?? '')));
}
