/** What is wrong with a scenario though each line of it is well formed: it would pass without having tried anything. */
import { unknownWord } from '../config/problem.js';
import { parseFault, type Fault, type Scenario } from './scenario.js';

export interface Mistake {
  /** Keys that lead there. */
  at: (string | number)[];
  text: string;
}

export function mistakesIn({ topology, before, steps, until }: Scenario): Mistake[] {
  const blows = [
    ...before.map((fault, i) => ({ at: ['before', i], fault })),
    ...steps.flatMap(({ fault, heal }, i) => [
      ...(fault === undefined ? [] : [{ at: ['steps', i, 'fault'], fault }]),
      ...(heal === undefined ? [] : [{ at: ['steps', i, 'heal'], fault: heal }]),
    ]),
  ];
  return [
    ...blows.flatMap(({ at, fault }) => wrongFault(topology, fault).map((text) => ({ at, text }))),
    ...steps.flatMap((step, i) =>
      step.at > until ? [{ at: ['steps', i, 'at'], text: 'the drill is over by then: see until' }] : [],
    ),
  ];
}

function wrongFault(topology: Scenario['topology'], text: string): string[] {
  try {
    return strangers(topology, parseFault(text)).map((what) => `${text}: ${what}`);
  } catch (error) {
    return [`${text}: ${(error as Error).message}`];
  }
}

/** Names that the topology does not have. NICs may be renamed, so they are left to the lab. */
function strangers(topology: Scenario['topology'], fault: Fault): string[] {
  const { switches, trunks, nodes, clients, fences } = topology;
  const members = [...Object.keys(nodes), 'arbiter'];
  const named: [what: string, name: string, known: string[]][] = [];
  if ('at' in fault && fault.at) named.push(['node', fault.at.node, Object.keys(nodes)]);
  if ('node' in fault) named.push(['node', fault.node, Object.keys(nodes)]);
  if ('switch' in fault) named.push(['switch', fault.switch, switches]);
  // Of one direction it is named by where it leads.
  if ('trunk' in fault)
    named.push(['trunk', fault.trunk, [...trunks, ...trunks.map((one) => one.split('-').reverse().join('-'))]]);
  if ('client' in fault) named.push(['client', fault.client, Object.keys(clients)]);
  if ('device' in fault) named.push(['fence device', fault.device, Object.keys(fences)]);
  if ('groups' in fault) for (const name of fault.groups.flat()) named.push(['node', name, members]);
  if ('from' in fault) for (const name of [fault.from, fault.to]) named.push(['node', name, members]);
  return named.filter(([, name, known]) => !known.includes(name)).map((one) => unknownWord(...one));
}
