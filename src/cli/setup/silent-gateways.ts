/** Keeps gateways that ignore pings, as those of many clouds and firewalls do, out of a generated file's ping targets. */

import { isIP } from 'node:net';
import { listHostNics } from '../../host/host.js';
import { findAddressOwner } from '../../host/network/address-probe.js';
import { openEcho } from '../echo/ping-tests.js';
import type { DiscoveredNet, HostNetworkSurvey } from './survey.js';

export async function withoutSilentGateways({ nets, notes }: HostNetworkSurvey): Promise<HostNetworkSurvey> {
  const pinger = await openEcho();
  const host = await listHostNics();
  const answers = async ({ primary, addresses }: DiscoveredNet, to: string): Promise<boolean> => {
    const nic = host.find((it) => it.nic === primary)!;
    // A ping needs a source address. Without one, batond uses ARP or neighbor discovery too.
    if (!addresses.some(({ family }) => family === isIP(to))) return (await findAddressOwner(nic, to)) !== null;
    // A host that cannot send pings at all has no evidence against the gateway.
    const replies = await pinger.ask({ nic: primary, to, count: 3, bytes: 84, whole: false }).catch(() => null);
    return replies?.received !== 0;
  };
  const test = async ({ gateway, ...net }: DiscoveredNet): Promise<{ net: DiscoveredNet; note?: string }> => {
    if (gateway === undefined) return { net };
    if (await answers(net, gateway)) return { net: { ...net, gateway } };
    const note = `the gateway ${gateway} does not answer pings on ${net.primary}, so it was not made a ping target`;
    return { net, note };
  };
  const tested = await Promise.all(nets.map(test)).finally(() => pinger.close());
  return { nets: tested.map(({ net }) => net), notes: [...notes, ...tested.flatMap(({ note }) => note ?? [])] };
}
