/** The cases of the duel. A case is one fault (`A`), two faults in turn (`A,B`) or two faults at once (`A+B`). */

import { NODES } from '../outage-site.js';

const NODE_FAULTS = ['power', 'cable', 'silent', 'service', 'stop', 'hang'] as const;
const ONE_WAY_FAULTS = ['deaf', 'mute'] as const;

export interface DuelFault {
  kind: (typeof NODE_FAULTS | typeof ONE_WAY_FAULTS)[number] | 'firewall';
  host: string;
}

export interface DuelStep {
  name: string;
  faults: DuelFault[];
  isRepair: boolean;
}

export interface DuelCase {
  name: string;
  steps: DuelStep[];
}

const nameOf = (faults: readonly DuelFault[]): string => faults.map(({ kind, host }) => `${kind}-${host}`).join('+');

const onEachNode = (kind: DuelFault['kind']): DuelFault[] => NODES.map((host) => ({ kind, host }));

/** Each group of faults strikes at once. The faults are then repaired one by one, in the same order. */
function caseOf(...groups: DuelFault[][]): DuelCase {
  const strikes = groups.map((faults) => ({ name: nameOf(faults), faults, isRepair: false }));
  const repairs = groups
    .flat()
    .map((fault) => ({ name: `repair ${nameOf([fault])}`, faults: [fault], isRepair: true }));
  return { name: groups.map(nameOf).join(','), steps: [...strikes, ...repairs] };
}

export function duelCases(): DuelCase[] {
  const combined: DuelFault[] = [
    ...NODE_FAULTS.flatMap(onEachNode),
    { kind: 'cable', host: 'router' },
    { kind: 'firewall', host: 'beta' },
  ];
  const cases = [...combined, ...ONE_WAY_FAULTS.flatMap(onEachNode)].map((fault) => caseOf([fault]));
  for (const [i, first] of combined.entries()) {
    for (const second of combined.slice(i + 1).filter(({ host }) => host !== first.host)) {
      cases.push(caseOf([first], [second]), caseOf([second], [first]), caseOf([first, second]));
    }
  }
  return cases;
}
