/** The steps of a request, in their order. The coordinator says which packages go where; the node that was asked spells that out. */
import type { Cluster, Package } from '../config/cluster.js';
import type { OperatorAnswer } from '../request.js';
import { inOrder } from './group.js';
import { decide } from './placement.js';
import { isProgram } from './programs.js';
import type { Picture, Plan } from './state.js';

/** Package → the node where it is halted, and the one where it starts; null: none. */
type Ways = Record<string, [string | null, string | null]>;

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
  for (const { name, dependsOn, nodes } of inOrder(picture.packages)) {
    const placement = picture.document.placements[name];
    const from = placement?.state === 'run' ? placement.node : null;
    const verdict = verdicts[name]!;
    // It rests until what it depends on has arrived, and follows then.
    const follows =
      verdict.cause === 'depends-on' ? nodes.find((node) => dependsOn.every((it) => ends[it] === node)) : null;
    const decided = verdict.to === 'node' ? verdict.node : verdict.to === 'rest' ? (follows ?? null) : from;
    const to = (ends[name] = targets[name]?.to ?? decided);
    if (to !== from) ways[name] = [from, to];
  }
  return picture.packages.some(({ name, resources }) => name in ways && resources.some(isProgram)) ? { ways } : {};
}

export function withSteps({ packages }: Cluster, answer: OperatorAnswer): OperatorAnswer {
  const { ways, ...data } = ((answer.ok && answer.data) || {}) as { ways?: Ways };
  if (!ways) return answer;
  const each = (does: PlannedStep['does']): PlannedStep[] =>
    inOrder(packages).flatMap((one) => {
      const node = ways[one.name]?.[does === 'halt' ? 0 : 1];
      return node ? startOrder(one).map((resource) => ({ node, package: one.name, does, resource })) : [];
    });
  const steps = [...each('halt').reverse(), ...each('start')];
  const lines = steps.map((step, i) => `  ${i + 1}. on ${step.node}: ${step.does} ${step.resource} of ${step.package}`);
  return { ok: true, text: [answer.text, ...lines].join('\n'), data: { ...data, steps } };
}

function startOrder({ resources }: Package): string[] {
  const moving = resources.filter((it) => !(isProgram(it) && it.warm));
  const deferred = moving.filter((it) => isProgram(it) && it.deferred);
  const ordered = [...moving.filter((it) => !deferred.includes(it)), ...deferred];
  return ordered.map((it) => (isProgram(it) ? it.name : it.address.address));
}
