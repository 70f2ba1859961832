/** Plays the same single and double faults on pairs of baton and of keepalived, and compares what a client sees. */

import { removeLeftoverLabs } from '../../../drivers/namespaces/names.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, UsageError, type Bench } from '../bench.js';
import { whyKeepalivedUnavailable } from '../keepalived.js';
import { activeLabs } from '../outage.js';
import { missingProgramHint } from '../web-site.js';
import { duelCases, type DuelCase } from './cases.js';
import { compileClient } from './client.js';
import { CONTENDERS, type Contender } from './contenders.js';
import { playCase } from './play.js';
import { comparePlays, formatReport, formatSteps } from './report.js';
import { DuelResults } from './results.js';

type Task = [DuelCase, Contender];

/** The names are separated by spaces, because a name can contain a comma. */
function selectCases(names: string | undefined): DuelCase[] {
  const all = duelCases();
  if (names === undefined) return all;
  const wanted = names.trim().split(/\s+/);
  const unknown = wanted.find((name) => !all.some((it) => it.name === name));
  if (unknown !== undefined) throw new UsageError(`--cases does not know "${unknown}"; --list prints the cases`);
  return all.filter(({ name }) => wanted.includes(name));
}

/** Returns a description of each task that could not be played. */
async function playAll(
  tasks: Task[],
  jobs: number,
  results: DuelResults,
  log: (line: string) => void,
): Promise<string[]> {
  const waiting = [...tasks];
  const failures: string[] = [];
  let done = 0;
  const work = async (): Promise<void> => {
    while (waiting.length > 0) {
      const [duelCase, contender] = waiting.shift()!;
      let line = `${duelCase.name} on ${contender}`;
      try {
        const play = await playCase(duelCase, contender);
        results.add(play);
        line += `: ${formatSteps(play)}`;
      } catch (error) {
        line += ` could not be played: ${(error as Error).message}`;
        failures.push(line);
      }
      log(`[${++done}/${tasks.length}] ${line}`);
    }
  };
  const finished = Promise.all(Array.from({ length: jobs }, work));
  // An interrupted run waits for its plays, each of which removes its own site.
  activeLabs.add({
    async destroy() {
      waiting.length = 0;
      await finished;
    },
  });
  await finished;
  return failures;
}

export const duelBench: Bench = {
  usage: `[--list] [--cases 'CASE CASE...'] [--contenders ${CONTENDERS.join(',')}] [--jobs 4] [--results FILE [--again]] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, {
      list: { type: 'boolean' },
      cases: { type: 'string' },
      contenders: { type: 'string' },
      jobs: { type: 'string' },
      results: { type: 'string' },
      again: { type: 'boolean' },
      json: { type: 'boolean' },
    });
    const cases = selectCases(options.cases);
    if (options.list) return { figures: { cases }, text: cases.map(({ name }) => name), missed: [] };
    const contenders = parseChoiceOption('contenders', options.contenders, CONTENDERS);
    const jobs = parseCountOption('jobs', options.jobs, 4);
    const missing = whyKeepalivedUnavailable() ?? missingProgramHint('haproxy', 'haproxy');
    if (missing !== null) throw new UsageError(missing);
    const results = new DuelResults(options.results);
    const tasks = cases.flatMap((duelCase) => contenders.map((contender): Task => [duelCase, contender]));
    const due = tasks.filter(([{ name }, contender]) => options.again || !results.find(name, contender));
    await removeLeftoverLabs();
    await compileClient();
    log(`${due.length} of ${tasks.length} plays remain. Each step shows the time without service.`);
    const missed = await playAll(due, jobs, results, log);
    const plays = tasks.flatMap(([{ name }, contender]) => results.find(name, contender) ?? []);
    const pairings = comparePlays(plays);
    return { figures: { pairings, plays }, text: formatReport(plays, pairings), missed };
  },
};
