/** Tests the result of an import in the simulator, and words the answers and what the operator can do about them. */

import type { Cluster, Package } from '../../../base/cluster.js';
import { reservedNodeNameProblem } from '../../../config/rules/reserved-names.js';
import { checkRunsOn } from '../../../core/health/checks/check.js';
import { joinWithAnd } from '../../../render/text/words.js';
import { askQuestions, type PackageResults } from '../../../simulation/what-if/questions.js';
import { whatIfInputFromConfig, type WhatIfSituation } from '../../../simulation/what-if/situation.js';
import { describeChecks, type CheckBehavior } from './check-behavior.js';
import { thisHost, type ImportHost } from './host.js';
import { withCachedAnswers, type ImportedPackage, type KeepalivedImport } from './import.js';
import { ImportNotes } from './statement.js';

const QUESTIONS = {
  'leaves-dead-service': 'Does the address leave a dead service?',
  'last-server-serves': 'Does the last server serve?',
  'operator-can-move': 'Can an operator move it?',
};

export interface ImportAnswer {
  /** The packages to which the answer applies. They differ only in their names and addresses. */
  packages: string[];
  question: keyof typeof QUESTIONS;
  answer: 'yes' | 'no' | 'unknown';
  /** What happened in the simulator, or why the answer is unknown. */
  text: string;
}

export interface SimulateImportOptions {
  host?: ImportHost;
  /** The real time after which the remaining answers are unknown. */
  limitMs?: number;
  onProgress?: (text: string) => void;
}

/** Packages that behave alike, of which only the first is simulated. */
interface Group {
  members: ImportedPackage[];
  behavior: CheckBehavior;
}

interface Verdict extends Pick<ImportAnswer, 'answer' | 'text'> {
  advice?: { kind: 'add' | 'mustFix'; text: string };
}

const TIME_LIMIT_MS = 20_000;

export function formatAnswer({ packages, question, answer, text }: ImportAnswer): string {
  return `${packages.join(', ')}: ${QUESTIONS[question]} ${answer[0]!.toUpperCase()}${answer.slice(1)}: ${text}`;
}

/** The imported text must be valid. A simulation that fails leaves answers unknown, and never fails the import. */
export async function simulateImport(
  { text, packages }: KeepalivedImport,
  { host = thisHost, limitMs = TIME_LIMIT_MS, onProgress }: SimulateImportOptions = {},
): Promise<{ answers: ImportAnswer[]; notes: string[]; mustFix: string[] }> {
  const whole = whatIfInputFromConfig(text, 'the new file');
  const groups = groupPackages(whole.cluster, packages, withCachedAnswers(host));
  const results = new Map<string, PackageResults>();
  const startedAt = performance.now();
  const whyEnded = await simulateGroups(whole, groups, results, () => {
    const elapsedMs = performance.now() - startedAt;
    if (elapsedMs > limitMs) throw new Error(`the simulation did not finish within ${limitMs / 1000} s`);
    onProgress?.(`Simulating the result (${Math.floor(elapsedMs / 1000)} s of at most ${limitMs / 1000} s)`);
  }).catch((error: Error) => error.message);
  const notes = new ImportNotes();
  const answers = groups.flatMap((group) => {
    const { pkg } = group.behavior;
    const found = results.get(pkg.name) ?? {};
    const unknown: Verdict = {
      answer: 'unknown',
      text: pkg.nodes.length < 2 ? 'the package has only one node' : (whyEnded ?? 'the package did not start'),
    };
    const verdicts: Record<ImportAnswer['question'], Verdict> = {
      'leaves-dead-service': judgeDeadService(group, found) ?? unknown,
      'last-server-serves': judgeLastServer(whole.cluster, found) ?? unknown,
      'operator-can-move': judgeMove(group, found) ?? unknown,
    };
    const isSound = Object.values(verdicts).every(({ answer }) => answer === 'yes');
    const advice = [...Object.values(verdicts).map((it) => it.advice), isSound ? undefined : adviseProgram(group)];
    for (const { kind, text: note } of advice.filter((it) => it !== undefined)) {
      for (const { at } of group.members) notes[kind](at, note);
    }
    return Object.entries(verdicts).map(([question, verdict]): ImportAnswer => ({
      packages: group.members.map(({ name }) => name),
      question: question as ImportAnswer['question'],
      ...withoutGuess(verdict, group.behavior),
    }));
  });
  return { answers, ...notes.list() };
}

/** A verdict with advice follows from the file's weights or quorum. Any other depends on what the scripts do. */
function withoutGuess({ answer, text, advice }: Verdict, { unreadScript }: CheckBehavior): Verdict {
  if (unreadScript === undefined || answer === 'unknown' || advice !== undefined) return { answer, text };
  return { answer: 'unknown', text: `${unreadScript} cannot be read on this host` };
}

/** Leaves out the packages without a virtual IP, about which the questions say nothing. */
function groupPackages(cluster: Cluster, imported: readonly ImportedPackage[], host: ImportHost): Group[] {
  const groups = new Map<string, Group>();
  for (const member of imported) {
    const pkg = cluster.packages.find(({ name }) => name === member.name)!;
    if (pkg.resources.every(({ kind }) => kind !== 'address')) continue;
    const behavior = describeChecks(cluster, pkg, host);
    const resources = [...new Set(pkg.resources.map((it) => (it.kind === 'address' ? it.net : it.kind)))];
    const shape = { ...behavior, pkg: { ...pkg, name: null, hooks: null, resources } };
    const key = JSON.stringify([shape, member.losesPreemption]);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { members: [member], behavior });
    else group.members.push(member);
  }
  return [...groups.values()];
}

/** Returns why nothing could be simulated, or null. */
async function simulateGroups(
  whole: WhatIfSituation,
  groups: readonly Group[],
  results: Map<string, PackageResults>,
  onProgress: () => void,
): Promise<string | null> {
  const { cluster, file } = whole;
  const asked = groups.map(({ behavior }) => behavior).filter(({ pkg }) => pkg.nodes.length > 1);
  const reserved = reservedNodeNameProblem(cluster);
  if (asked.length === 0 || reserved !== null) return reserved;
  const twins = new Set(groups.flatMap(({ members }) => members.slice(1).map(({ name }) => name)));
  const written = Object.entries(file['packages'] as Record<string, unknown>).filter(([name]) => !twins.has(name));
  const situation = {
    ...whole,
    file: { ...file, packages: Object.fromEntries(written) },
    cluster: { ...cluster, packages: cluster.packages.filter(({ name }) => !twins.has(name)) },
  };
  await askQuestions(situation, asked, results, onProgress);
  return null;
}

function judgeDeadService({ members, behavior }: Group, { deadService }: PackageResults): Verdict | null {
  const { pkg, serviceChecks, hasStoppingCheck, activeOnlyChecks } = behavior;
  if (deadService !== undefined && deadService.to !== null && deadService.to !== deadService.from) {
    return { answer: 'yes', text: `it moves from ${deadService.from} to ${deadService.to} once the checks fail` };
  }
  if (hasStoppingCheck) {
    return { answer: 'unknown', text: 'a script stops keepalived instead of reporting the failure' };
  }
  if (serviceChecks.length === 0) return { answer: 'no', text: 'no health check tests a service' };
  if (deadService === undefined) return null;
  const { from, to } = deadService;
  if (to === null) return { answer: 'no', text: `${from} gives it up, but no other node takes it` };
  const verdict: Verdict = { answer: 'no', text: `it stays on ${from}` };
  if (activeOnlyChecks.length > 0) return verdict;
  const names = joinWithAnd(members.map(({ name }) => name));
  const text = `a failed service on ${from} causes no failover of ${names}, ${explainStay(pkg, serviceChecks, from)}`;
  return { ...verdict, advice: { kind: members[0]!.losesPreemption ? 'mustFix' : 'add', text } };
}

function explainStay({ checks = [], failback }: Package, serviceChecks: readonly number[], node: string): string {
  if (!serviceChecks.some((nth) => checkRunsOn(checks[nth - 1]!, node))) {
    return 'because only other nodes check the service; to change that, remove the key nodes from the check';
  }
  const why = failback === 'automatic' ? `${node} keeps the highest priority` : 'weights move nothing under nopreempt';
  return `because ${why}; to change that, remove the check's weight`;
}

function judgeLastServer({ quorum }: Cluster, { lastServer }: PackageResults): Verdict | null {
  if (lastServer === undefined) return null;
  const { last, off, serves, hasQuorum } = lastServer;
  const when = `after ${joinWithAnd(off)} ${off.length === 1 ? 'has' : 'have'} lost power`;
  if (serves) return { answer: 'yes', text: `${last} serves ${when}` };
  if (hasQuorum || quorum === 'none') return { answer: 'no', text: `${last} does not serve ${when}` };
  const remedy =
    quorum?.arbiter === undefined
      ? `add a tie-breaker by running "baton join ${last} --tie-breaker" on another machine`
      : 'run the arbiter on a machine that is not a node';
  const text = `unlike with keepalived, the last server does not serve, because baton needs a majority of the voters (quorum); to let the servers fail one after another, ${remedy}`;
  return { answer: 'no', text: `${last} has no quorum ${when}`, advice: { kind: 'mustFix', text } };
}

function judgeMove({ behavior }: Group, { move }: PackageResults): Verdict | null {
  if (move === undefined) return null;
  if (move.refused === null) return { answer: 'yes', text: `it moves to ${move.reached.join(', and then to ')}` };
  const { to, text: refusal } = move.refused;
  const verdict: Verdict = { answer: 'no', text: refusal.split('\n')[0] || `it does not arrive on ${to}` };
  if (behavior.activeOnlyChecks.length > 0) return verdict;
  const text = `the command "baton package move ${behavior.pkg.name} --to ${to}" would fail: ${verdict.text}`;
  return { ...verdict, advice: { kind: 'mustFix', text } };
}

/** Returns the advice for a package whose checks fail on every standby node, because its hooks start and stop the service. */
function adviseProgram({ behavior }: Group): Verdict['advice'] {
  const found = behavior.activeOnlyChecks.find(({ isNamed }) => isNamed) ?? behavior.activeOnlyChecks[0];
  if (found === undefined || (!found.isNamed && behavior.unreadScript !== undefined)) return undefined;
  const { verb, service, kind } = found.command;
  const cause =
    verb === 'stop'
      ? `a notify script stops ${service} on a standby node, so ${found.isNamed ? 'its health check' : `a health check that depends on ${service}`} always fails there`
      : `a notify script starts ${service} only on the active node, so unless it also starts at boot, its health check fails on a standby node`;
  const resource =
    kind === 'unit'
      ? `{ systemd: ${service.includes('.') ? service : `${service}.service`} }`
      : '{ exec: { start: COMMAND, stop: COMMAND, monitor: COMMAND } }';
  const text = `${cause}, and baton warns about that node and refuses to move the package to it; either run ${service} on every node, or remove that check and those hook commands, set exclusive: false, and add this to the package's resources: ${resource}`;
  return { kind: 'mustFix', text };
}
