/** Replaces keepalived's routes with those of the packages. They would otherwise stay behind when a package moves. */

import { PACKAGE_ROUTE_PROTOCOL } from '../../base/configured/routed.js';
import { IPV6_DEFAULT_METRIC } from '../../config/host-commands.js';
import { parseRoute } from '../../config/values/route.js';
import { succeeds } from './system.js';

const RTPROT_KEEPALIVED = 18;
const METRIC = /(?:^| )metric +(\d+)/;

function changeRoute(verb: 'append' | 'delete', protocol: number, route: string): Promise<boolean> {
  const { family, words } = parseRoute(route);
  return succeeds('ip', `-${family}`, 'route', verb, 'proto', String(protocol), ...words);
}

/** `route` holds the arguments of `ip route`. If a step fails, the package adds its route itself. */
export async function adoptRoute(route: string): Promise<void> {
  const addOwn = (): Promise<boolean> => changeRoute('append', PACKAGE_ROUTE_PROTOCOL, route);
  const deleteKeepaliveds = (): Promise<boolean> => changeRoute('delete', RTPROT_KEEPALIVED, route);
  if (parseRoute(route).family === 4) {
    if (await addOwn()) await deleteKeepaliveds();
    return;
  }
  // IPv6 refuses two routes that differ only in their protocol, and `replace` would also remove other routes with the
  // same metric. A copy with the next metric therefore carries the traffic while neither route exists.
  const metric = Number(METRIC.exec(route)?.[1]) || IPV6_DEFAULT_METRIC;
  const copy = `metric ${metric + 1} ${route.replace(METRIC, '')}`;
  const hasCopy = await changeRoute('append', PACKAGE_ROUTE_PROTOCOL, copy);
  await deleteKeepaliveds();
  await addOwn();
  if (hasCopy) await changeRoute('delete', PACKAGE_ROUTE_PROTOCOL, copy);
}
