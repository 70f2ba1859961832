/** Keeps gateways that ignore pings, as those of many clouds and firewalls do, out of a generated file's ping targets. */
import { openEcho } from '../echo/ping-tests.js';
import type { DiscoveredNet, HostNetworkSurvey } from './survey.js';

export async function withoutSilentGateways({ nets, notes }: HostNetworkSurvey): Promise<HostNetworkSurvey> {
  const pinger = await openEcho();
  const test = async ({ gateway, ...net }: DiscoveredNet): Promise<{ net: DiscoveredNet; note?: string }> => {
    if (gateway === undefined) return { net };
    const request = { nic: net.primary, to: gateway, count: 3, bytes: 84, whole: false };
    // A host that cannot send pings at all has no evidence against the gateway.
    const replies = await pinger.ask(request).catch(() => null);
    if (replies?.received !== 0) return { net: { ...net, gateway } };
    const note = `the gateway ${gateway} does not answer pings on ${net.primary}, so it was not made a ping target; add a machine that does to the network's targets`;
    return { net, note };
  };
  const tested = await Promise.all(nets.map(test)).finally(() => pinger.close());
  return { nets: tested.map(({ net }) => net), notes: [...notes, ...tested.flatMap(({ note }) => note ?? [])] };
}
