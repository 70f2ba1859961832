/** Gives some random clusters the routes of an ordinary server, which every interface failover must preserve. */

import type { Random } from '../../../drivers/simulator/random.js';
import { chance } from './sampling.js';
import { ROUTER_ADDRESSES, SECOND_PING_TARGET_ADDRESSES } from './wiring.js';

const SHARE = 0.3;
/** Each family has a default route, a static route, and a default route in a table for policy routing. */
const ROUTES = {
  four: [
    `default via ${ROUTER_ADDRESSES.four} dev eth0`,
    `10.60.0.0/16 via ${SECOND_PING_TARGET_ADDRESSES.four} dev eth0 metric 50 proto static`,
    `default via ${ROUTER_ADDRESSES.four} dev eth0 table 77`,
  ],
  six: [
    `default via ${ROUTER_ADDRESSES.six} dev eth0`,
    `fd60::/64 via ${SECOND_PING_TARGET_ADDRESSES.six} dev eth0 metric 100`,
    `default via ${ROUTER_ADDRESSES.six} dev eth0 table 77`,
  ],
};

type Written = Record<string, unknown>;

/**
 * Returns the routes of each node, which most clusters lack. A cluster with routes also gets the default up delay in both
 * configuration files, because baton learns routes only after that delay, and a short one hides what happens during it.
 */
export function addHostRoutes(random: Random, file: Written, later: Written): Record<string, string[]> {
  if (!chance(random, SHARE)) return {};
  for (const { nets = {} } of [file, later]) {
    for (const net of Object.values(nets as Record<string, Written>)) delete net['upDelay'];
  }
  const nodes = Object.entries(file['nodes'] as Record<string, { public: { address: string[] } }>);
  const routesFor = (address: string): string[] => (address.includes(':') ? ROUTES.six : ROUTES.four);
  return Object.fromEntries(nodes.map(([name, nets]) => [name, nets.public.address.flatMap(routesFor)]));
}
