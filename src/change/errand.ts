/**
 * What an operator asks of this node: plan, apply, keep. Letters go to all nodes, and only the coordinator answers them: so a node can
 * ask that runs another file, and knows no coordinator.
 */
import type { Letter } from '../frame/letter.js';
import type { Ms } from '../input.js';
import type { FileRequest, OperatorAnswer } from '../request.js';
import { numberOf, runs, type FileSurvey } from '../revision.js';
import { learn } from './following.js';
import { hearKeep, hearProposal } from './proposal.js';
import { answerOperator, drawToken, livingPeers, repeatMs, send, type Context, type Errand } from './state.js';
import { beginSurvey, problemsIn, pursueSurvey } from './survey.js';

/** A coordinator that is there answers within milliseconds, one that has to be elected within a few `nodeTimeout`. */
function patienceMs({ world }: Context): Ms {
  return Math.max(5000, 3 * world.cluster.timing.nodeTimeoutMs);
}

export function beginErrand(context: Context, operator: number, request: FileRequest): void {
  const { state, now } = context;
  const isPlan = request.ask === 'file-plan';
  if (request.ask === 'file-apply' && request.id === state.known?.revision.id) state.known.isWanted = true;
  const survey = request.ask === 'file-keep' ? null : beginSurvey(context, request.id, isPlan);
  const base = numberOf(state.known?.revision);
  const until = now + patienceMs(context);
  state.errands.push({ operator, request, token: drawToken(context), base, survey, checked: 0, sentAt: 0, until });
}

export function pursueErrands(context: Context): void {
  const { state } = context;
  state.errands = state.errands.filter((errand) => {
    const answer = pursue(context, errand);
    if (answer !== null) answerOperator(context, errand.operator, answer);
    return answer === null;
  });
}

export function hearRefusal(context: Context, { token, text }: Letter & { says: 'refusal' }): void {
  const { state } = context;
  const errand = state.errands.find((one) => one.token === token);
  if (errand === undefined) return;
  state.errands = state.errands.filter((one) => one !== errand);
  answerOperator(context, errand.operator, outcome(context, errand) ?? { ok: false, text });
}

/** Null: not yet. */
function pursue(context: Context, errand: Errand): OperatorAnswer | null {
  const { now } = context;
  const done = outcome(context, errand);
  if (done !== null) return done;
  if (errand.survey !== null) {
    const found = pursueSurvey(context, errand.survey);
    const answer = found && afterSurvey(context, errand, found);
    if (found === null || answer !== null) return answer;
  }
  if (now >= errand.until) {
    const text = 'no coordinator with a majority has answered; nothing is changed unless baton status says so';
    return { ok: false, why: 'no-quorum', text };
  }
  return askCoordinator(context, errand);
}

function afterSurvey(context: Context, errand: Errand, found: FileSurvey): OperatorAnswer | null {
  const { request } = errand;
  const problems = problemsIn(found);
  if (problems.length > 0) return { ok: false, text: problems.join('\n'), data: found };
  if (request.ask !== 'file-apply') return { ok: true, text: 'no node has a problem with it', data: found };
  errand.survey = null;
  errand.checked = Object.keys(found.verdicts).length;
  errand.until = context.now + patienceMs(context);
  if (context.membership.kind !== 'off') return null;
  // Without packages there is no coordinator, and nothing that two files could harm. Of two at once one wins by lot.
  const since = { term: -1, revision: Math.floor(context.world.random() * 2 ** 32) };
  learn(context, { number: numberOf(context.state.known?.revision) + 1, since, id: request.id }, false);
  return outcome(context, errand);
}

/** What the revisions say that this node knows of; null: nothing yet. */
function outcome(context: Context, { request, base }: Errand): OperatorAnswer | null {
  const { known, file } = context.state;
  const number = numberOf(known?.revision);
  if (request.ask === 'file-plan') return null;
  if (request.ask === 'file-keep') {
    if (number > base)
      return { ok: false, text: `revision ${base} was given up before; revision ${number} is in force` };
    return known?.isOnTrial ? null : { ok: true, text: `revision ${number} stays`, data: { number } };
  }
  if (known?.revision.id === request.id) return { ok: true, text: `it is revision ${number}`, data: { number } };
  const isFirst = known === null && file.id === request.id && runs(file, null) && !hearsOtherFile(context);
  return isFirst ? { ok: true, text: 'it is in force already', data: { number } } : null;
}

function hearsOtherFile({ health }: Context): boolean {
  return Object.values(health.alarms).some(({ what }) => what === 'other-file');
}

function askCoordinator(context: Context, errand: Errand): OperatorAnswer | null {
  const { world, now } = context;
  const { request, token, base, checked } = errand;
  const letter: Letter =
    request.ask === 'file-apply'
      ? {
          says: 'propose',
          token,
          id: request.id,
          base,
          checked,
          cold: request.cold === true,
          confirmMs: Math.ceil(request.confirmMs ?? 0),
        }
      : { says: 'keep', token, number: base };
  if (context.membership.post.role === 'coordinator') {
    const text = letter.says === 'propose' ? hearProposal(context, world.self.name, letter) : hearKeep(context, letter);
    return text === null ? null : { ok: false, text };
  }
  if (now - errand.sentAt < repeatMs(world)) return null;
  errand.sentAt = now;
  for (const node of livingPeers(context)) send(context, node, letter);
  return null;
}
