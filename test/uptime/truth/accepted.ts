/** Lists the disagreements between baton and its clients that are accepted. The test fails on any other, and on one that has vanished. */

import type { SiteName } from './sites.js';

interface AcceptedDisagreement {
  kind: string;
  reason: string;
  sites: SiteName[];
  plays: string[];
}

const FIREWALL_AND_LISTENER = ['block-service alpha', 'unbind-service alpha'];
/** At these sites, the package leaves a node on which its port does not answer. One with a program stays. */
const SITES_THAT_MOVE: SiteName[] = ['pair', 'pair+standby', 'pair+cable', 'pair+tie', 'pair+all', 'three'];
const FIRST_PROBE = 'The outage is dated from the first failed probe, which comes up to 2 s after the fault.';
const NEXT_PROBE = 'Clients are answered again before the next probe succeeds, so the probe is briefly overruled.';

export const ACCEPTED: AcceptedDisagreement[] = [
  {
    kind: 'report is too short (probe-failed)',
    reason: FIRST_PROBE,
    sites: SITES_THAT_MOVE,
    plays: FIREWALL_AND_LISTENER,
  },
  {
    kind: 'report is too short (unreachable)',
    reason: FIRST_PROBE,
    sites: ['pair+program'],
    plays: FIREWALL_AND_LISTENER,
  },
  {
    kind: 'event says down while clients are served (unreachable)',
    reason:
      'After the move, the package counts as unreachable until the new node has been seen to answer, about a second later.',
    sites: SITES_THAT_MOVE,
    plays: FIREWALL_AND_LISTENER,
  },
  {
    kind: 'alarm is raised after the repair (probe-overruled)',
    reason: NEXT_PROBE,
    sites: ['pair+program'],
    plays: FIREWALL_AND_LISTENER,
  },
  {
    kind: 'alarm is raised after the repair (probe-overruled)',
    reason: NEXT_PROBE,
    sites: ['pair+cable'],
    plays: ['switch-mute public'],
  },
  {
    kind: 'no event mentions a long outage',
    reason:
      'Nothing confirms the outage. An alarm says that the package may be unreachable, and the period is logged as unknown when it ends.',
    sites: ['pair+cable', 'pair+all'],
    plays: ['switch-mute public'],
  },
  {
    kind: 'report is above its bound (net-down)',
    reason: 'The node counts its network as down for 60 ms after the carrier has returned.',
    sites: ['pair+cable', 'pair+all'],
    plays: ['switch-off public'],
  },
  {
    kind: 'report is too short (lease-over)',
    reason:
      'The outage is a lower bound from the end of the lease, because a node cannot tell a dead switch from the loss of its peers.',
    sites: ['pair+tie', 'three'],
    plays: ['switch-mute public'],
  },
];
