/** The steps of a request, in their order. The coordinator says which packages go where; the node that was asked spells that out. */
import type { Cluster, Package } from '../config/cluster.js';
import type { Orders } from '../membership/document.js';
import type { OperatorAnswer } from '../request.js';
import { isWarmOn } from './candidate.js';
import { inOrder } from './group.js';
import { decide } from './placement.js';
import { isProgram } from './programs.js';
import type { Picture, Plan } from './state.js';

/** Package → on which nodes it is halted and started, and on which its warm programs are. */
type Ways = Record<string, Record<PlannedStep['does'], { moving: string[]; warm: string[] }>>;

export interface PlannedStep {
  node: string;
  package: string;
  does: 'start' | 'halt';
  /** A floating address, or the name of a program. */
  resource: string;
}

/** Absent: no package with programs is among them, and the plan's text says all. */
export function waysOf(picture: Picture, { orders, targets }: Plan): { ways?: Ways } {
  const { verdicts } = decide(picture, orders);
  const ends: Record<string, string | null> = {};
  const ways: Ways = {};
  for (const one of inOrder(picture.packages)) {
    const { name, dependsOn, nodes } = one;
    const placement = picture.document.placements[name];
    const from = placement?.state === 'run' ? placement.node : null;
    const verdict = verdicts[name]!;
    // It rests until what it depends on has arrived, and follows then.
    const follows =
      verdict.cause === 'depends-on' ? nodes.find((node) => dependsOn.every((it) => ends[it] === node)) : null;
    const decided = verdict.to === 'node' ? verdict.node : verdict.to === 'rest' ? (follows ?? null) : from;
    const to = (ends[name] = targets[name]?.to ?? decided);
    const moving = (node: string | null): string[] => (to === from || node === null ? [] : [node]);
    const warm = (under: Orders, notUnder: Orders): string[] =>
      warmOrder(one).length === 0 ? [] : nodes.filter((it) => isWarmOn(under, one, it) && !isWarmOn(notUnder, one, it));
    const halt = { moving: moving(from), warm: warm(picture.document.orders, orders) };
    const start = { moving: moving(to), warm: warm(orders, picture.document.orders) };
    if (to !== from || halt.warm.length + start.warm.length > 0) ways[name] = { halt, start };
  }
  return picture.packages.some(({ name, resources }) => name in ways && resources.some(isProgram)) ? { ways } : {};
}

export function withSteps({ packages }: Cluster, answer: OperatorAnswer): OperatorAnswer {
  const { ways, ...data } = ((answer.ok && answer.data) || {}) as { ways?: Ways };
  if (!ways) return answer;
  const each = (does: PlannedStep['does']): PlannedStep[] =>
    inOrder(packages).flatMap((one) => {
      const { warm = [], moving = [] } = ways[one.name]?.[does] ?? {};
      const on = (nodes: string[], resources: string[]): PlannedStep[] =>
        nodes.flatMap((node) => resources.map((resource) => ({ node, package: one.name, does, resource })));
      return [...on(warm, warmOrder(one)), ...on(moving, startOrder(one))];
    });
  const steps = [...each('halt').reverse(), ...each('start')];
  const lines = steps.map((step, i) => `  ${i + 1}. on ${step.node}: ${step.does} ${step.resource} of ${step.package}`);
  return { ok: true, text: [answer.text, ...lines].join('\n'), data: { ...data, steps } };
}

function warmOrder({ resources }: Package): string[] {
  return resources.flatMap((it) => (isProgram(it) && it.warm ? it.name : []));
}

function startOrder({ resources }: Package): string[] {
  const moving = resources.filter((it) => !(isProgram(it) && it.warm));
  const deferred = moving.filter((it) => isProgram(it) && it.deferred);
  const ordered = [...moving.filter((it) => !deferred.includes(it)), ...deferred];
  return ordered.map((it) => (isProgram(it) ? it.name : it.address.address));
}
