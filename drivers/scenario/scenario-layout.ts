/** Derives the layout of a scenario, for its reports. */

import type { ScenarioLayout, ScenarioLayoutNic } from '../../src/render/charts/site-layout.js';
import { floatingAddresses } from './floating.js';
import type { Scenario } from './scenario.js';

interface WrittenNet {
  primary?: string;
  standby?: string | string[];
  address?: string | string[];
  device?: string;
}

interface WrittenFile {
  nodes?: Record<string, Record<string, WrittenNet | null>>;
  nets?: Record<string, { heartbeat?: string } | null>;
  quorum?: { arbiter?: { disk?: string | string[] } } | string;
  packages?: Record<string, { nodes?: string[] } | null>;
}

/**
 * Builds the layout from the configuration file as written, which may be invalid. Anything that is not understood is
 * left out.
 */
export function describeScenarioLayout(scenario: Scenario): ScenarioLayout {
  const file = scenario.cluster as WrittenFile;
  const { topology } = scenario;
  const nodes = Object.keys(topology.nodes).map((name) => describeNode(scenario, file, name));
  const members = [topology.arbiter, ...topology.members];
  const clients = Object.entries(topology.clients).map(([name, client]) => ({
    name,
    switch: client.switch,
    addresses: client.addresses.map(stripPrefixLength),
    arbiter: members.includes(name),
  }));
  return {
    switches: topology.switches.map((name) => {
      const nics = nodes.flatMap((node) =>
        node.nics.filter((nic) => nic.cables.some((cable) => cable.switch === name)),
      );
      const quiet = nics.length > 0 && nics.every((nic) => nic.private);
      return { name, private: quiet && !clients.some((client) => client.switch === name) };
    }),
    trunks: topology.trunks.map((trunk) => ({
      name: trunk,
      ends: splitTrunkNameIntoSwitches(trunk, topology.switches),
    })),
    nodes,
    serial: nodes.map(({ name }) => name).filter((name) => file.nodes?.[name]?.['serial']?.device !== undefined),
    clients,
    disks: countArbiterDisks(file),
    packages: Object.entries(file.packages ?? {}).map(([name, written]) => ({
      name,
      nodes: [...(written?.nodes ?? [])],
      addresses: floatingAddresses(scenario).flatMap((one) => (one.package === name ? [one.address] : [])),
    })),
  };
}

/** Splits a trunk name into the names of its two switches, which may themselves contain dashes. */
export function splitTrunkNameIntoSwitches(name: string, switches: readonly string[]): [string, string] {
  const words = name.split('-');
  for (let i = 1; i < words.length; i++) {
    const ends: [string, string] = [words.slice(0, i).join('-'), words.slice(i).join('-')];
    if (ends.every((end) => switches.includes(end))) return ends;
  }
  return [words[0]!, words.slice(1).join('-')];
}

function describeNode({ topology }: Scenario, file: WrittenFile, name: string): ScenarioLayout['nodes'][number] {
  const nets = Object.entries(file.nodes?.[name] ?? {});
  const lags = topology.lags[name] ?? {};
  const cards = topology.nodes[name] ?? {};
  const bundled = Object.values(lags).flatMap(({ ports }) => ports);
  const vlans = topology.vlans?.[name] ?? {};
  const isUsed = (nic: string): boolean =>
    nets.some(([, given]) => [given?.primary, given?.standby].flat().includes(nic));
  // A device that only carries VLANs is shown as those VLANs.
  const devices = [...Object.keys(cards).filter((card) => !bundled.includes(card)), ...Object.keys(lags)].filter(
    (nic) => isUsed(nic) || !Object.values(vlans).some(({ on }) => on === nic),
  );
  const names = [...devices, ...Object.keys(vlans)];
  const nics = names.map((nic): ScenarioLayoutNic => {
    const device = vlans[nic]?.on ?? nic;
    const ports = lags[device]?.ports ?? [device];
    const [net, written] = nets.find(([, given]) => [given?.primary, given?.standby].flat().includes(nic)) ?? [];
    return {
      name: nic,
      cables: ports.flatMap((card) => (cards[card] === undefined ? [] : [{ card, switch: cards[card] }])),
      net: net ?? null,
      role: !written ? null : written.primary === nic ? 'primary' : 'standby',
      private: net !== undefined && file.nets?.[net]?.heartbeat === 'private',
    };
  });
  return { name, nics, addresses: nets.flatMap(([, given]) => [given?.address ?? []].flat()).map(stripPrefixLength) };
}

function countArbiterDisks({ quorum }: WrittenFile): number {
  return typeof quorum === 'object' ? [quorum.arbiter?.disk ?? []].flat().length : 0;
}

function stripPrefixLength(address: string): string {
  return address.split('/')[0]!;
}
