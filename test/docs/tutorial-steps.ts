/**
 * Parses a page of the guide, or the migration page, into the steps that a reader performs:
 *
 *   - The lines below `# On HOST` are commands. A comment `# prints TEXT` after one is an excerpt of its output.
 *   - The lines below `# On HOST, append to PATH` or `# On HOST, create PATH` are the text to write.
 *   - The lines below `# On HOST, edit PATH` are a diff.
 *   - A `text` block is an excerpt of the output of the preceding command.
 *   - A phrase in bold that names an action, such as **cut the power to beta**, is done by hand.
 */

const MANUAL_ACTIONS = {
  unplug: /^unplug the cable of (?<nic>\w+) on (?<host>\w+)$/,
  reconnect: /^reconnect the cable of (?<nic>\w+) on (?<host>\w+)$/,
  'power-off': /^cut the power to (?<host>\w+)$/,
  'power-on': /^power (?<host>\w+) on again$/,
  replace: /^set up a new server as (?<host>\w+)$/,
  'new-package': /^replace the package file$/,
};

export interface ManualStep {
  kind: 'manual';
  action: keyof typeof MANUAL_ACTIONS;
  host?: string;
  nic?: string;
}

export type TypedStep =
  | { kind: 'command'; hosts: string[]; line: string; sample?: string | undefined }
  | { kind: 'file'; hosts: string[]; verb: string; path: string; text: string };

export type TutorialStep = TypedStep | ManualStep;

const HOSTS: Record<string, string[]> = {
  'both servers': ['alpha', 'beta'],
  'all three hosts': ['alpha', 'beta', 'gamma'],
  'a client': ['client'],
};

function parsePart(part: string): TutorialStep[] {
  const [header = '', ...lines] = part.trimEnd().split('\n');
  const [, where, verb, path] = /^# On ([\w ]+)(?:, (append to|create|edit) (\/\S+))?$/.exec(header) ?? [];
  if (where === undefined) throw new Error(`A block in a tutorial must begin with "# On HOST", not with: ${header}`);
  const hosts = HOSTS[where] ?? [where];
  if (path !== undefined) return [{ kind: 'file', hosts, verb: verb!, path, text: lines.join('\n') }];
  return lines.map((line) => ({ kind: 'command', hosts, line, sample: /# prints (\S+)/.exec(line)?.[1] }));
}

export function parsePhrase(phrase: string): ManualStep[] {
  return Object.entries(MANUAL_ACTIONS).flatMap(([action, pattern]) => {
    const match = pattern.exec(phrase);
    return match === null ? [] : [{ kind: 'manual', action: action as ManualStep['action'], ...match.groups }];
  });
}

/** Applies a diff of one hunk, which may omit the file's comments. Throws unless its old lines match in exactly one place. */
export function applyDiff(text: string, diff: string): string {
  const lines = text.split('\n');
  const hunk = diff.split('\n');
  const old = hunk.filter((line) => !line.startsWith('+')).map((line) => line.slice(1));
  const places = [...lines.keys()].filter((at) => old.every((line, i) => lines[at + i]?.replace(/ #.*/, '') === line));
  if (places.length !== 1) throw new Error(`This edit matches in ${places.length} places:\n${diff}\n\n${text}`);
  let at = places[0]!;
  for (const line of hunk) {
    if (line.startsWith('+')) lines.splice(at, 0, line.slice(1));
    if (line.startsWith('-')) lines.splice(at, 1);
    else at++;
  }
  return lines.join('\n');
}

export function parseTutorial(markdown: string): TutorialStep[] {
  const steps: TutorialStep[] = [];
  for (const [, language, block, phrase] of markdown.matchAll(/^```(\w*)\n([^]*?)^```$|\*\*([^*]+)\*\*/gm)) {
    const last = steps.at(-1);
    if (block === undefined) steps.push(...parsePhrase(phrase!.replace(/\s+/g, ' ')));
    else if (language !== 'text') steps.push(...block.split(/^(?=# On )/m).flatMap(parsePart));
    else if (last?.kind === 'command') last.sample = block;
    else throw new Error(`This sample output does not follow a command:\n${block}`);
  }
  return steps;
}

/** Makes times, counters and column widths irrelevant, and keeps IP addresses and names such as eth0. */
function normalize(text: string): string {
  return text
    .replace(/\d+(?:\.\d+){3}|[a-z]+\d+\b|(\d+(?: \d{3}\b)*(?:\.\d+)?(?: ?(?:ms|s|min)\b)?)/g, (all, figure) =>
      figure ? '#' : all,
    )
    .replace(/\s+/g, ' ')
    .trim();
}

/** Returns the lines of the sample that the output does not contain. In a sample, `...` stands for omitted text. */
export function missingSampleLines(sample: string, output: string): string[] {
  const printed = normalize(output);
  return sample.split('\n').filter((line) => line.split('...').some((part) => !printed.includes(normalize(part))));
}
