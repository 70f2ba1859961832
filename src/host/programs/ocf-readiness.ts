/** Checks an OCF resource against its agent: the parameters by the agent's metadata, then by its own `validate-all`. */
import { parseMetadata, type AgentMetadata } from '../../drivers/agent/metadata.js';
import { runOnce } from '../../drivers/agent/run-once.js';
import type { Package, Program } from '../config/cluster.js';
import { unknownWord } from '../config/problem.js';
import { lastLine, outcomeText } from '../journal.js';
import { ocfEnvironment } from '../package/ocf.js';
import { programsOf } from '../package/programs.js';
import { secretValues } from '../secret.js';
import type { ProgramFinding } from './program-finding.js';

const FORMS: Readonly<Record<string, { pattern: RegExp; what: string }>> = {
  integer: { pattern: /^-?\d+$/, what: 'a whole number' },
  boolean: { pattern: /^(?:true|false|yes|no|on|off|[01])$/i, what: 'true or false' },
};

export async function ocfFindings(one: Package, program: Program): Promise<ProgramFinding[]> {
  const path = program.commands.start[0]!;
  const { parameters } = program.ocf!;
  const run = (action: string, given: Record<string, string>): ReturnType<typeof runOnce> => {
    const environment = ocfEnvironment(one.name, { ...program, ocf: { ...program.ocf!, parameters: given } });
    return runOnce([path, action], '', program.timeoutMs, secretValues(given), undefined, environment);
  };
  const finding = (
    severity: ProgramFinding['severity'],
    text: string,
    fix = `see: OCF_ROOT=/usr/lib/ocf ${path} meta-data`,
  ): ProgramFinding => ({ severity, text: `${program.name} of ${one.name}: ${text}`, fix });

  // Some agents look at their parameters first, and fail for what is not mounted here.
  const described = await run('meta-data', {});
  // That it cannot be run is said with the other commands.
  if (described.outcome.how === 'refused') return [];
  const metadata = parseMetadata(described.output);
  if (metadata === null) return [finding('warning', 'its metadata cannot be read, so its parameters are not checked')];
  const errors = wrongNames(parameters, metadata).map((text) => finding('error', text));
  const doubts = doubtfulValues(parameters, metadata).map((text) => finding('warning', text));
  if (errors.length > 0 || !metadata.actions.includes('validate-all')) return [...errors, ...doubts];

  const { outcome, output } = await run('validate-all', parameters);
  if (outcome.how === 'exited' && outcome.code === 0) return doubts;
  const text = `validate-all ${outcomeText(outcome)}${lastLine(output)}`;
  if (programsOf(one)[0] === program) return [...doubts, finding('error', text)];
  return [
    ...doubts,
    finding('warning', text, `that is all right if it needs what starts before it, and ${one.name} does not run here`),
  ];
}

function wrongNames(given: Record<string, string>, { parameters }: AgentMetadata): string[] {
  const known = parameters.map(({ name }) => name);
  const unknown = Object.keys(given).filter((name) => !known.includes(name));
  const missing = parameters.filter(({ name, required, preset }) => required && !preset && !(name in given));
  return [
    ...unknown.map((name) => unknownWord('parameter', name, known)),
    ...missing.map(({ name, description }) => `${name} is required (${description})`),
  ];
}

/** Warnings only: some agents take more than they declare, as Filesystem takes `safe` for a boolean. */
function doubtfulValues(given: Record<string, string>, { parameters }: AgentMetadata): string[] {
  return parameters.flatMap(({ name, type = '' }) =>
    name in given && FORMS[type]?.pattern.test(given[name]!) === false ? `${name} should be ${FORMS[type].what}` : [],
  );
}
