/** Every node that lives reads a text and says what is wrong with it there. So each has it before anything is decided (rule F1). */
import type { Letter } from '../frame/letter.js';
import type { Ms } from '../input.js';
import type { FileReading, FileSurvey, FileVerdict, TextId } from '../revision.js';
import { drawToken, lives, livingPeers, repeatMs, send, type Context, type Survey } from './state.js';
import { forgetText, obtain } from './texts.js';

/** A node looks at its NICs, units and agents in that time, on a busy machine too. */
const SURVEY_MS: Ms = 10_000;

export function beginSurvey(context: Context, id: TextId, afresh: boolean, withinMs = SURVEY_MS): Survey {
  const { world, now } = context;
  if (afresh || !isGood(context, id)) forgetText(context, id);
  const nodes = [world.self.name, ...livingPeers(context)];
  const askedAt = now - repeatMs(world);
  return { token: drawToken(context), id, afresh, nodes, verdicts: {}, askedAt, until: now + withinMs };
}

/** What was wrong a moment ago may have been mended. */
function isGood({ state }: Context, id: TextId): boolean {
  const text = state.texts[id];
  return text?.is === 'read' && text.reading.problems.length === 0;
}

/** Null: it is not over yet. A node that has died meanwhile counts as away, one that says nothing as a problem. */
export function pursueSurvey(context: Context, survey: Survey): FileSurvey | null {
  const { world, now } = context;
  const { token, id, afresh, verdicts } = survey;
  const own = obtain(context, id, livingPeers(context));
  if (own !== null) verdicts[world.self.name] = verdictOf(context, own);
  const silent = survey.nodes.filter((node) => !(node in verdicts) && lives(context, node));
  // What is no cluster file here is none anywhere.
  if (silent.length > 0 && now < survey.until && own?.change !== null) {
    if (own === null || now - survey.askedAt < repeatMs(world)) return null;
    survey.askedAt = now;
    for (const node of silent) send(context, node, { says: 'check', token, id, afresh });
    return null;
  }
  for (const node of own?.change === null ? [] : silent) verdicts[node] = { problems: [SILENT], warnings: [] };
  const away = world.cluster.nodes
    .map(({ name }) => name)
    .filter((node) => !(node in verdicts || silent.includes(node)));
  return { verdicts, away };
}

/** What the driver has found, and what only the machine knows: where the addresses are at this moment. */
function verdictOf({ world, takeover }: Context, { problems, warnings, change }: FileReading): FileVerdict {
  const stranded = Object.values(takeover.nets)
    .filter(({ active }) => active in world.host && change?.goneNics.includes(`${world.self.name}/${active}`))
    .map(
      ({ net, active }) =>
        `${active} has the addresses of net ${net}, and leaves the file; first: baton link switch --net ${net}`,
    );
  return { problems: [...problems, ...stranded], warnings };
}

const SILENT = 'it says nothing of the file: it is too busy, or its baton is too old to take a file while it runs';

/** Each with its node. */
export function problemsIn({ verdicts }: FileSurvey): string[] {
  return Object.entries(verdicts).flatMap(([node, { problems }]) => problems.map((text) => `${node}: ${text}`));
}

export function hearVerdict({ state }: Context, node: string, letter: Letter & { says: 'verdict' }): void {
  const { token, problems, warnings } = letter;
  for (const survey of [...state.errands.map((errand) => errand.survey), state.watch?.back?.survey])
    if (survey?.token === token) survey.verdicts[node] = { problems, warnings };
}

export function hearCheck(context: Context, node: string, { token, id, afresh }: Letter & { says: 'check' }): void {
  const { state, now } = context;
  if (state.checks[node]?.token !== token && (afresh || !isGood(context, id))) forgetText(context, id);
  state.checks[node] = { token, id, isOwed: true, until: now + SURVEY_MS };
}

/** Returns whether a verdict is still owed. */
export function answerChecks(context: Context): boolean {
  const { state, now } = context;
  for (const [node, check] of Object.entries(state.checks)) {
    if (!check.isOwed) continue;
    const reading = obtain(context, check.id, [node]);
    if (reading !== null) send(context, node, { says: 'verdict', token: check.token, ...verdictOf(context, reading) });
    if (reading !== null || now >= check.until) check.isOwed = false;
  }
  return Object.values(state.checks).some(({ isOwed }) => isOwed);
}
