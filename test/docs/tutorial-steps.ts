/**
 * Parses a tutorial into the steps that a reader performs:
 *
 *   - A block that begins with `# On HOST` has one command on each line.
 *   - A block that begins with `# On HOST, append to PATH` has the text to append.
 *   - A `text` block is an excerpt of the output of the preceding command.
 *   - Four phrases in bold, such as **cut the power to beta**, are actions on the hardware.
 */

export type TutorialStep =
  | { kind: 'command'; hosts: string[]; line: string; sample?: string }
  | { kind: 'append'; hosts: string[]; path: string; text: string }
  | { kind: 'cable'; nic: string; connected: boolean }
  | { kind: 'power'; host: string; on: boolean };

const HOSTS: Record<string, string[]> = { 'both servers': ['alpha', 'beta'], 'a client': ['client'] };

function parseBlock(block: string): TutorialStep[] {
  const [header = '', ...lines] = block.trimEnd().split('\n');
  const [, where, path] = /^# On ([\w ]+)(?:, append to (\/\S+))?$/.exec(header) ?? [];
  if (where === undefined) throw new Error(`A block in a tutorial must begin with "# On HOST", not with: ${header}`);
  const hosts = HOSTS[where] ?? [where];
  if (path !== undefined) return [{ kind: 'append', hosts, path, text: lines.join('\n') }];
  return lines.map((line) => ({ kind: 'command', hosts, line }));
}

function parsePhrase(phrase: string): TutorialStep[] {
  const cable = /^(unplug|reconnect) the cable of (\w+)$/.exec(phrase);
  if (cable) return [{ kind: 'cable', nic: cable[2]!, connected: cable[1] === 'reconnect' }];
  const [, off, on] = /^cut the power to (\w+)$|^power (\w+) on again$/.exec(phrase) ?? [];
  const host = off ?? on;
  return host === undefined ? [] : [{ kind: 'power', host, on: on !== undefined }];
}

export function parseTutorial(markdown: string): TutorialStep[] {
  const steps: TutorialStep[] = [];
  for (const [, language, block, phrase] of markdown.matchAll(/^```(\w*)\n([^]*?)^```$|\*\*([^*]+)\*\*/gm)) {
    const last = steps.at(-1);
    if (block === undefined) steps.push(...parsePhrase(phrase!.replace(/\s+/g, ' ')));
    else if (language !== 'text') steps.push(...parseBlock(block));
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
