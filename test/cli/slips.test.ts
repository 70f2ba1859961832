/** Makes the slips of a new user. The commands run in this process, and reach no daemon. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Config, Parser, settings, type Command } from '@oclif/core';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { readSlipContext } from '../../src/cli/slips/context.js';
import { describeUnknownCommand } from '../../src/cli/slips/unknown-command.js';
import { parseCluster } from '../../src/config/parse.js';
import { splitShellWords } from '../../src/config/shell-quote.js';
import { unknownNameInRequest } from '../../src/core/placement/requests/task.js';
import { splitNodeAndNic } from '../../src/render/text/subject.js';
import { directoryForSuite } from '../kit/scoped-directory.js';

const CLUSTER = `cluster: shop
key: /etc/baton/cluster.key
quorum: none
nets: { public: {} }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
packages:
  vip: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] }
`;

const folder = directoryForSuite('slips');
let config: Config;

beforeAll(async () => {
  writeFileSync(join(folder, 'cluster.yaml'), CLUSTER);
  vi.stubEnv('BATON_CONFIG', join(folder, 'cluster.yaml'));
  vi.stubEnv('BATON_RUN_DIR', folder);
  vi.stubEnv('BATON_STATE_DIR', folder);
  settings.enableAutoTranspile = false;
  config = await Config.load({ root: process.cwd(), userPlugins: false });
});

afterAll(() => void vi.unstubAllEnvs());

function findCommand(args: string[]): { command: Command.Loadable; rest: string[] } | null {
  const length = [2, 1].find((count) => count <= args.length && config.findCommand(args.slice(0, count).join(':')));
  if (length === undefined) return null;
  return { command: config.findCommand(args.slice(0, length).join(':'))!, rest: args.slice(length) };
}

async function answerTo(line: string, exit = 2): Promise<string> {
  const args = line.split(' ');
  const found = findCommand(args);
  // oclif calls the hook for unknown commands also for a word after a command that takes none.
  const isStray = found && Object.keys(found.command.args).length === 0 && /^[^-]/.test(found.rest[0] ?? '');
  if (found === null || isStray) {
    return describeUnknownCommand(args, await readSlipContext(args, config.commands)).join('\n');
  }
  const printed = vi.spyOn(console, 'error').mockImplementation(() => {});
  try {
    await expect(config.runCommand(found.command.id, found.rest)).rejects.toMatchObject({ oclif: { exit } });
    return printed.mock.calls.join('\n');
  } finally {
    printed.mockRestore();
  }
}

const suggestionsIn = (answer: string): string[] =>
  [...answer.matchAll(/(?<=^ {2}|(?<!^baton): |&& )baton (.*?)(?= &&|$)/gm)].map((match) => match[1]!);

async function expectToParse(line: string): Promise<void> {
  const args = splitShellWords(line)!;
  if (line === '--version' || line === '--help --all') return;
  const found = findCommand(args);
  if (args.at(-1) === '--help') return void expect(found ?? config.findTopic(args[0]!), line).toBeTruthy();
  expect(found, line).not.toBeNull();
  const { flags, baseFlags, args: wanted, strict } = await found!.command.load();
  const rest = found!.rest.filter((arg) => arg !== '--json');
  await Parser.parse(rest, { flags: { ...baseFlags, ...flags }, args: wanted, strict });
}

test.each<[typed: string, suggested: string[], text?: string]>([
  // A word that asks for information never leads to a command that acts, however similar it is.
  ['cluster health', ['status']],
  ['cluster helth', ['status']],
  ['cluster show', ['status']],
  ['cluster list', ['status']],
  ['package status vip', ['why vip']],
  ['show beta', ['why beta']],
  ['get nodes', ['status', 'why NODE']],
  ['link show', ['links', 'why INTERFACE']],
  ['show config', ['file show', 'file log']],
  ['quorum status', ['status', 'why arbiter']],
  ['addr', ['status', 'why PACKAGE']],
  ['logs', ['events']],
  ['version', ['--version']],
  ['-v', ['--version']],
  ['node help', ['node --help']],
  // Typing errors.
  ['stauts', ['status']],
  ['cluster hatl', ['cluster halt']],
  ['pakage move web', ['package move web']],
  ['frobnicate', []],
  // The words of other tools, another order, and a missing topic.
  ['resource migrate vip', ['package move vip']],
  ['config validate', ['check']],
  ['halt node beta', ['node halt beta']],
  ['node beta halt', ['node halt beta']],
  ['drain beta', ['node drain beta']],
  ['stop', ['node halt NODE', 'package halt PACKAGE', 'cluster halt']],
  ['stop vip', ['package halt vip']],
  ['start vip', ['package start vip']],
  ['move vip beta', ['package move vip --to beta']],
  ['move beta --dry-run', ['package move vip --to beta --dry-run']],
  ['--json status', ['status --json']],
  ['maintenance', ['cluster halt --help', 'node halt NODE']],
  ['failback', ['package move PACKAGE']],
  ['leave', ['node remove NODE']],
  ['ping beta', ['links']],
  ['metrics', ['console']],
  ['resource disable vip', ['package halt vip', 'package disable vip']],
  // A verb counts only within the typed topic.
  ['link set eth0 down', ['links', 'why INTERFACE']],
  ['unlock eth0', ['link unlock eth0']],
  // The daemon is neither a package nor a node.
  ['restart batond.service', [], 'run: systemctl restart batond'],
  ['stop batond', [], 'run: systemctl stop batond'],
  ['service batond start', [], 'run: systemctl start batond'],
  ['disable batond.service', [], 'run: systemctl disable batond'],
  ['stop batond beta', [], 'run on beta: systemctl stop batond'],
  ['status batond', ['status'], 'systemctl status batond'],
  ['logs batond', ['events']],
  // Tasks that no single command does.
  ['restart vip', ['package halt vip', 'package start vip']],
  ['package restart vip', ['package halt vip', 'package start vip']],
  ['restart', [], 'run: systemctl restart batond'],
  ['restart beta', [], 'run on beta: systemctl restart batond'],
  ['daemon restart', [], 'systemctl restart batond'],
  ['node add gamma', ['join 10.77.0.1'], 'Run on gamma:'],
  ['package add web', ['apply'], 'Edit '],
  ['config edit', ['apply'], 'Edit '],
  // Stray arguments.
  ['status vip', ['why vip'], 'status takes no argument, but found "vip"'],
  ['status beta --json', ['why beta --json']],
  ['status -v beta', ['why beta -v']],
  ['status fd77::2', ['why fd77::2']],
  ['events vip', ['events --package vip', 'why vip']],
  ['events 20', ['events --last 20']],
  ['links eth0', ['why eth0']],
  ['links history', ['links --history']],
  ['audit cluster.yaml', ['audit --config cluster.yaml']],
  ['cluster halt beta', ['node halt beta']],
  ['package start vip beta', ['package start vip --to beta']],
  ['package move vip to beta', ['package move vip --to beta']],
  ['node halt alpha beta', ['node halt --help'], 'takes no further argument'],
  ['package move vip alpha --to beta', [], 'one destination, but found alpha and beta'],
  ['link switch public', ['link switch --net public'], 'link switch needs --net'],
  ['link switch eth1', ['link switch --net public --to eth1']],
  ['init lo', ['init ADDRESS --interface lo'], 'lo is an interface'],
  // Missing arguments.
  ['join', ['join alpha'], 'join needs HOST\n'],
  ['why', ['why web'], 'why needs SUBJECT\n'],
  ['node halt', ['node halt beta'], 'node halt needs NODE\n'],
  ['link unlock', ['link unlock eth1'], 'link unlock needs NIC\n'],
  ['agent report', ['agent report db ok'], 'agent report needs NAME and STATE\n'],
  ['arbiter set', ['arbiter set 192.0.2.9'], 'arbiter set needs ADDRESS\n'],
])('"baton %s" suggests %j', async (typed, suggested, text = '') => {
  const answer = await answerTo(typed);
  expect(answer).toContain(text);
  expect(answer.split('\n').filter((line) => line.length > 120)).toEqual([]);
  if (findCommand(typed.split(' '))) expect(answer).not.toContain('not a baton command');
  expect(suggestionsIn(answer.replace(/.*To list the commands.*/, ''))).toEqual(suggested);
  for (const line of suggestionsIn(answer)) await expectToParse(line);
});

test.each([
  [{ ask: 'package-move', package: 'beta' }, 'beta is a node', 'package move vip --to beta'],
  [{ ask: 'package-move', package: 'beta', to: 'vip' }, 'beta is a node', 'package move vip --to beta'],
  [{ ask: 'package-halt', package: 'beta' }, 'beta is a node', 'node halt beta'],
  [{ ask: 'node-halt', node: 'vip' }, 'vip is a package', 'package halt vip'],
] as const)(
  'the request %j, which confuses a node and a package, gets the right command',
  async (request, text, line) => {
    const answer = unknownNameInRequest(parseCluster(CLUSTER), { ...request, dryRun: true })!;
    expect(answer).toContain(text);
    expect(suggestionsIn(answer)).toEqual([`${line} --dry-run`]);
    await expectToParse(line);
  },
);

test('only a host without a configuration and a stored state is led to init and join', async () => {
  const missing = `--config ${join(folder, 'missing.yaml')}`;
  for (const answer of [await answerTo(`status ${missing}`, 3), await answerTo(`doctor ${missing}`)]) {
    expect(answer).toMatch(/run: baton init ADDRESS.*\n.*run: baton join HOST/);
  }
  expect(await answerTo('status', 3)).not.toContain('baton init');
  // A path that cannot be examined does not prove that the file is missing.
  expect(await answerTo(`status --config ${'x'.repeat(300)}`, 3)).not.toContain('baton init');
  const stateDir = join(folder, 'used');
  mkdirSync(stateDir);
  writeFileSync(join(stateDir, 'state.record'), '');
  expect(await answerTo(`status ${missing} --state-dir ${stateDir}`, 3)).not.toContain('baton init');
});

test.each([
  ['alpha.eth0', 'alpha', 'eth0'],
  ['alpha/eth0', 'alpha', 'eth0'],
  ['alpha.eth0.100', 'alpha', 'eth0.100'],
  ['eth0.100', undefined, 'eth0.100'],
  // An interface that happens to begin with the name of a node keeps its meaning.
  ['alpha.7', undefined, 'alpha.7'],
])('the interface %s is on the node %s, and named %s', (word, node, nic) => {
  expect(splitNodeAndNic(word, ['alpha'], ['eth0', 'eth0.100', 'alpha.7'])).toEqual({ node, nic });
});
