/** Recognizes the routes of routing daemons, which baton never moves. */

/** The RTPROT_* numbers of the routing daemons that restore their routes themselves (linux/rtnetlink.h). */
const DAEMON_PROTOCOLS: Record<number, string> = {
  8: 'gated',
  10: 'mrt',
  11: 'zebra',
  12: 'bird',
  13: 'dnrouted',
  14: 'xorp',
  15: 'ntk',
  17: 'mrouted',
  18: 'keepalived',
  42: 'babel',
  84: 'ovn',
  99: 'openr',
  186: 'bgp',
  187: 'isis',
  188: 'ospf',
  189: 'rip',
  192: 'eigrp',
};

/** An observation lists at most this many such routes for each prefix length, apart from default routes. */
export const DAEMON_ROUTES_PER_LENGTH = 32;

export function routingDaemonOf(protocol: number): string | undefined {
  return DAEMON_PROTOCOLS[protocol] ?? (protocol >= 186 ? `protocol ${protocol}` : undefined);
}
