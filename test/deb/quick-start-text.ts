/** Parses a section of README.md or of a recipe into instructions, so that a test runs exactly what a reader would type. */

export type Host = 'alpha' | 'beta';

export type QuickStartInstruction =
  | { kind: 'command'; hosts: Host[]; line: string }
  | { kind: 'file'; hosts: Host[]; path: string; append: boolean; text: string }
  | { kind: 'request'; line: string; expected: string }
  | { kind: 'power-off'; host: Host };

const HOSTS: Record<string, Host[]> = { alpha: ['alpha'], beta: ['beta'], 'both servers': ['alpha', 'beta'] };

/** Parses the lines below one `# On ...` comment. Throws if the comment or a client's command has an unknown form. */
function parsePart(part: string): QuickStartInstruction[] {
  const [header = '', ...lines] = part.trimEnd().split('\n');
  if (header === '# On a client') {
    return lines.map((line) => {
      const expected = /# prints (\S+)/.exec(line)?.[1];
      if (expected === undefined) throw new Error(`a client's command needs a "# prints" comment: ${line}`);
      return { kind: 'request', line, expected };
    });
  }
  const [, where = '', verb, path] = /^# On ([\w ]+)(?:, (create|append to) (\/\S+))?$/.exec(header) ?? [];
  const hosts = HOSTS[where];
  if (hosts === undefined) throw new Error(`this line names no known host: ${header}`);
  if (path === undefined) return lines.map((line) => ({ kind: 'command', hosts, line }));
  return [{ kind: 'file', hosts, path, append: verb === 'append to', text: `${lines.join('\n')}\n` }];
}

/** Returns the contents of every fenced block, and every "cut the power to HOST" in the prose, in reading order. */
export function parseSection(page: string, heading: string): QuickStartInstruction[] {
  const section = page.split(/^## /m).find((text) => text.startsWith(heading));
  if (section === undefined) throw new Error(`the page has no section "${heading}"`);
  const matches = section.matchAll(/^```\w*\n([^]*?)^```$|cut\s+the\s+power\s+to\s+(alpha|beta)/gm);
  return [...matches].flatMap(([, block, host]): QuickStartInstruction[] =>
    block === undefined ? [{ kind: 'power-off', host: host as Host }] : block.split(/^(?=# On )/m).flatMap(parsePart),
  );
}
