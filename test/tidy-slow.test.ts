/** The house rules that a compiler cannot hold. */

import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { describe, expect, test } from 'vitest';
import { readClusterFile } from '../src/config/parse.js';

const root = fileURLToPath(new URL('..', import.meta.url));

function filesBelow(folder: string): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .filter((path) => /\.(?:ts|m?js|c|h)$/.test(path))
    .sort();
}

const product = ['src', 'drivers', 'bin', 'packaging'].flatMap(filesBelow);
const tests = filesBelow('test');

/** Several rules look at every file, so each file is read and parsed only once. */
function perFile<T>(compute: (path: string) => T): (path: string) => T {
  const known = new Map<string, T>();
  return (path) => known.get(path) ?? known.set(path, compute(path)).get(path)!;
}

const textOf = perFile((path) => readFileSync(join(root, path), 'utf8'));
const PARSER_OPTIONS = { languageVersion: ts.ScriptTarget.Latest, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };
const syntaxOf = perFile((path) => ts.createSourceFile(path, textOf(path), PARSER_OPTIONS, true));

/** Returns the modules that a file imports. Relative imports are converted to paths from the repository root. */
const importsOf = perFile((path) => {
  const source = syntaxOf(path);
  const found: { module: string; typeOnly: boolean }[] = [];
  const add = (specifier: string, typeOnly: boolean): void => {
    const module = specifier.startsWith('.') ? join(dirname(path), specifier).replace(/\.js$/, '.ts') : specifier;
    found.push({ module, typeOnly });
  };
  const visit = (node: ts.Node): void => {
    if ((ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) && node.moduleSpecifier) {
      const typeOnly = ts.isImportDeclaration(node)
        ? node.importClause?.phaseModifier === ts.SyntaxKind.TypeKeyword
        : node.isTypeOnly;
      add((node.moduleSpecifier as ts.StringLiteral).text, typeOnly);
    } else if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword) {
      const [argument] = node.arguments;
      if (argument && ts.isStringLiteral(argument)) add(argument.text, false);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return found;
});

/** A file may import only from its own layer and from the layers after it. */
const LAYERS = [
  'cli',
  'daemon',
  'companion',
  'simulation',
  'uptime',
  'host',
  'drivers',
  'client',
  'render',
  'core',
  'config',
  'base',
];
const layerOf = (path: string): string => (path.startsWith('drivers/') ? 'drivers' : path.split('/')[1]!);
const isLayered = (path: string): boolean => /^(?:src|drivers)\//.test(path);

/** The stages of the state machine, in the order in which data flows through them. */
const STAGES = ['wire', 'health', 'membership', 'reachability', 'placement', 'takeover', 'reconfig'];
const stageOf = (path: string): number => STAGES.indexOf(/^src\/core\/([^/]+)\//.exec(path)?.[1] ?? '');
/** These files describe stored files or draw random numbers, and are not part of the state machine. */
const OUTSIDE_THE_MACHINE = [
  'src/core/io/recording.ts',
  'src/base/configured/revision-record.ts',
  'src/base/random.ts',
];
const isSharedByStages = (path: string): boolean =>
  /^src\/(?:core|base)\//.test(path) && stageOf(path) < 0 && !OUTSIDE_THE_MACHINE.includes(path);
const pureFiles = product.filter((path) => stageOf(path) >= 0 || isSharedByStages(path));

/** Lists the imports of `paths` that `isWrong` rejects. */
function wrongImports(
  paths: string[],
  isWrong: (path: string, module: string, typeOnly: boolean) => boolean,
): string[] {
  return paths.flatMap((path) =>
    importsOf(path)
      .filter(({ module, typeOnly }) => isWrong(path, module, typeOnly))
      .map(({ module }) => `${path} imports ${module}`),
  );
}

describe('layers', () => {
  test('src holds only its README and one folder for each layer', () => {
    expect(readdirSync(join(root, 'src')).sort()).toEqual(
      ['README.md', ...LAYERS.filter((name) => name !== 'drivers')].sort(),
    );
  });

  test('imports between layers run in one direction', () => {
    const wrong = wrongImports(
      product.filter(isLayered),
      (path, module) => isLayered(module) && LAYERS.indexOf(layerOf(module)) < LAYERS.indexOf(layerOf(path)),
    );
    expect(wrong).toEqual([]);
  });

  test('each stage of the state machine imports only from itself, from earlier stages, and from the shared files of src/core and src/base', () => {
    const stageFiles = pureFiles.filter((path) => stageOf(path) >= 0);
    const wrong = wrongImports(stageFiles, (path, module) => {
      if (stageOf(module) >= 0) return stageOf(module) > stageOf(path);
      return !isSharedByStages(module) || module === 'src/core/node.ts';
    });
    expect(wrong).toEqual([]);
  });

  test('only node.ts combines the stages of the state machine', () => {
    const composing = product.filter((path) => {
      const stages = new Set(
        importsOf(path)
          .filter(({ typeOnly }) => !typeOnly)
          .map(({ module }) => stageOf(module)),
      );
      return stageOf(path) < 0 && stages.has(STAGES.indexOf('health')) && stages.has(STAGES.indexOf('takeover'));
    });
    expect(composing).toEqual(['src/core/node.ts']);
  });

  test('the client imports only a few self-contained files from core', () => {
    const allowed = [
      'input.ts',
      'status.ts',
      'request.ts',
      'reporting/reason.ts',
      'reporting/daemon-status.ts',
      'reporting/placement-causes.ts',
      'event-catalog.ts',
    ];
    const files = product.filter((path) => path.startsWith('src/client/'));
    const wrong = wrongImports(
      files,
      (_, module) => module.startsWith('src/core/') && !allowed.includes(module.slice('src/core/'.length)),
    );
    expect(files).not.toEqual([]);
    expect(wrong).toEqual([]);
  });

  test('the CLI and the companion process (web console, metrics, notifications) do not open a driver or test network directly', () => {
    const files = product.filter((path) => /^src\/(?:cli|companion)\//.test(path));
    const wrong = wrongImports(
      files,
      (_, module, typeOnly) => !typeOnly && /^drivers\/(?!scenario\/)[^/]+\//.test(module),
    );
    expect(wrong).toEqual([]);
  });

  test('no product file imports a test', () => {
    expect(wrongImports(product, (_, module) => module.startsWith('test/'))).toEqual([]);
  });
});

test.each([
  ['takeover', 'evaluation', 'switch/interface-failover.ts'],
  ['takeover', 'progress', 'switch/progress.ts'],
  ['takeover', 'outcomes', 'switch/net-change.ts'],
  ['takeover', 'linkLoss', 'switch/link-loss.ts'],
  ['takeover', 'hostScripts', 'switch/host-scripts.ts'],
  ['takeover', 'learning', 'switch/learning.ts'],
  ['takeover', 'ownAddresses', 'switch/own-addresses.ts'],
  ['health', 'contact', 'targets/contact.ts'],
  ['health', 'pings', 'targets/pings.ts'],
  ['health', 'probes', 'targets/probes.ts'],
])('in the %s stage, the record %s is written only by %s', (stage, record, owner) => {
  const write = new RegExp(`delete (\\w+\\.)?${record}\\.|\\b${record}\\.[\\w.]+( (\\?\\?)?= |\\+\\+)|\\.${record} = `);
  const folder = `src/core/${stage}/${owner.split('/')[0]}/`;
  const writers = product.filter((path) => path.startsWith(folder) && write.test(textOf(path)));
  // These two files create the records.
  expect(writers.filter((path) => !/\/(state|adoption)\.ts$/.test(path))).toEqual([`src/core/${stage}/${owner}`]);
});

test('only its owner names the writable type of a record of the membership state, as src/README.md lists them', () => {
  const state = 'src/core/membership/state.ts';
  const records = [...textOf(state).matchAll(/readonly (\w+): Readonly<(\w+)>;/g)];
  expect(records.length).toBeGreaterThan(10);
  const rows = textOf('src/README.md').split('\n');
  for (const [, record, type] of records) {
    const owner = rows.find((row) => row.startsWith(`| \`${record}\` |`))?.match(/`([\w/-]+\.ts)`/)?.[1];
    const users = product.filter((path) => path !== state && new RegExp(`\\b${type}\\b`).test(textOf(path)));
    expect(users, record).toEqual([`src/core/membership/${owner}`]);
  }
});

describe('import cycles', () => {
  test('product files have no import cycles, including type-only imports', () => {
    expect(circlesIn(new Map(product.map((path) => [path, importsOf(path).map(({ module }) => module)])))).toEqual([]);
  });
});

/** Returns one list of files for each import cycle (Tarjan's strongly connected components). */
function circlesIn(imports: ReadonlyMap<string, readonly string[]>): string[] {
  const order = new Map<string, number>();
  const lowest = new Map<string, number>();
  const open: string[] = [];
  const circles: string[] = [];
  const visit = (file: string): void => {
    order.set(file, order.size);
    lowest.set(file, order.get(file)!);
    open.push(file);
    for (const next of imports.get(file) ?? []) {
      if (!imports.has(next)) continue;
      if (!order.has(next)) visit(next);
      if (open.includes(next)) lowest.set(file, Math.min(lowest.get(file)!, lowest.get(next)!));
    }
    if (lowest.get(file) !== order.get(file)) return;
    const circle = open.splice(open.indexOf(file));
    if (circle.length > 1) circles.push(circle.sort().join(' '));
  };
  for (const file of imports.keys()) if (!order.has(file)) visit(file);
  return circles;
}

describe('purity', () => {
  test('the state machine uses no system clock or random number source', () => {
    const banned = /^(?:Date|performance|globalThis|crypto)$/;
    const wrong = pureFiles.flatMap((path) => {
      const found: string[] = [];
      const visit = (node: ts.Node): void => {
        if (ts.isIdentifier(node) && banned.test(node.text)) found.push(`${path}: ${node.text}`);
        if (ts.isPropertyAccessExpression(node) && node.getText() === 'Math.random') found.push(`${path}: Math.random`);
        ts.forEachChild(node, visit);
      };
      visit(syntaxOf(path));
      return found;
    });
    expect(wrong).toEqual([]);
  });

  test('the state of each state machine stage is plain data, without Map or Set', () => {
    const wrong = pureFiles
      .filter((path) => stageOf(path) >= 0)
      .flatMap((path) => {
        const found: string[] = [];
        const visit = (node: ts.Node): void => {
          // Read-only maps and sets are allowed, because they are computed from the configuration file and not stored.
          if (ts.isPropertySignature(node) && /^(?:Map|Set)</.test(node.type?.getText() ?? '')) {
            found.push(`${path}: ${node.getText()}`);
          }
          ts.forEachChild(node, visit);
        };
        visit(syntaxOf(path));
        return found;
      });
    expect(wrong).toEqual([]);
  });
});

describe('names and comments', () => {
  test('no file or folder is named utils, helpers, common, misc or manager', () => {
    const drawer = /^(?:utils?|helpers?|common|misc|managers?)$/;
    const words = (part: string): string[] =>
      basename(part)
        .replace(/\.[^.]+$/, '')
        .split('-');
    const wrong = [...product, ...tests].filter((path) =>
      path.split('/').some((part) => words(part).some((word) => drawer.test(word))),
    );
    expect(wrong).toEqual([]);
  });

  test('no compiled .js file sits next to its .ts source, where an import would find it first', () => {
    const all = [...product, ...tests];
    expect(all.filter((path) => path.endsWith('.js') && all.includes(path.replace(/js$/, 'ts')))).toEqual([]);
  });

  /** Returns the comments of a file, each with the line on which it begins. */
  const commentsOf = perFile((path) => {
    const text = textOf(path);
    const lineAt = (offset: number): number => text.slice(0, offset).split('\n').length;
    if (/\.[ch]$/.test(path)) {
      return [...text.matchAll(/\/\*[\s\S]*?\*\/|\/\/.*/g)].map((match) => ({
        line: lineAt(match.index),
        text: match[0],
      }));
    }
    const found = new Map<number, string>();
    const source = syntaxOf(path);
    const visit = (node: ts.Node): void => {
      for (const range of [
        ...(ts.getLeadingCommentRanges(text, node.getFullStart()) ?? []),
        ...(ts.getTrailingCommentRanges(text, node.getEnd()) ?? []),
      ]) {
        found.set(range.pos, text.slice(range.pos, range.end));
      }
      ts.forEachChild(node, visit);
    };
    visit(source);
    return [...found].map(([offset, comment]) => ({ line: lineAt(offset), text: comment }));
  });

  test('every cited rule number exists in the docs, and no comment consists only of a rule number', () => {
    const told = ['docs/internals/membership.md', 'docs/internals/invariants.md'].map(textOf).join('');
    const rules = new Set([...told.matchAll(/\*\*([A-Z]\d+)\*\*/g)].map((match) => match[1]!));
    expect(rules.size).toBeGreaterThan(50);
    const cited = /\b(?:[PQECNGSLRXK]\d{1,2}|V[1-3]|A[1-9])(?=[a-c]?\b)/g;
    const bare = /^[/*\s]*(?:[A-Z]\d{1,2}[a-c]?(?:,| and| to|[.:])?\s*)+[/*\s]*$/;
    const comments = product.flatMap((path) => commentsOf(path).map((comment) => ({ path, ...comment })));
    const wrong = comments.filter(
      ({ text }) => bare.test(text) || (text.match(cited) ?? []).some((rule) => !rules.has(rule)),
    );
    expect(wrong.map(({ path, line, text }) => `${path}:${line}: ${text.slice(0, 80)}`)).toEqual([]);
    const names = tests.flatMap((path) => [
      ...textOf(path).matchAll(/\b(?:test|it|describe)\(\s*'([A-Z]\d+)[a-c]?[:,]/g),
    ]);
    expect(names.map((match) => match[1]!).filter((rule) => !rules.has(rule))).toEqual([]);
  });

  test('the comment extractor finds known comments in this test file', () => {
    const comments = commentsOf('test/tidy-slow.test.ts').map(({ text }) => text);
    expect(comments[0]).toBe(textOf('test/tidy-slow.test.ts').split('\n')[0]);
    expect(comments).toContain(
      '/** The stages of the state machine, in the order in which data flows through them. */',
    );
  });
});

describe('the test kit', () => {
  const filesWith = (pattern: RegExp): string[] =>
    tests.filter((path) => path !== 'test/tidy-slow.test.ts' && pattern.test(textOf(path)));

  test('only the kit creates temporary directories', () => {
    expect(filesWith(/\bmkdtemp/)).toEqual(['test/kit/directory.ts']);
  });

  test('only the kit runs ip to create a namespace, apart from shell scripts and a benchmark that does so as load', () => {
    expect(filesWith(/'netns',\s+'add'|(?<!ip )netns add/)).toEqual([
      'test/bench/gate-bench.ts',
      'test/kit/namespace.ts',
    ]);
  });

  test('a simulator lab comes from the kit or is passed to a scenario run, so that its invariants are checked', () => {
    const builtByHand = filesWith(
      /\b(?:new|extends) SimulatorLab\b|\bcreateSimulator\(|\bopenScenarioBackend\('simulator'/,
    ).filter((path) => /\.build\(/.test(textOf(path)) || !/\b(?:runScenario|simulateFaults)\(/.test(textOf(path)));
    expect(builtByHand).toEqual([
      // It tests `build` and `destroy` themselves.
      'test/drivers/simulator/lab-slow.test.ts',
      // It compares what clients get from two versions, and its faults depend on how long a program has run.
      'test/histories/groups/play.ts',
      'test/kit/simulator.ts',
      // These two pass invented facts to a single invariant.
      'test/simulation/invariant/lossy-links.test.ts',
      'test/simulation/invariant/no-needless-outage.test.ts',
    ]);
  });

  test('only the kit has a general function that sleeps until a condition holds', () => {
    const sleepingHelper =
      /^(?:export )?async function (?:until|waitUntil|waitFor|eventually|poll)\b(?:(?!^\}$)[^])*\bsleep\(/m;
    expect(filesWith(sleepingHelper)).toEqual(['test/kit/wait.ts']);
  });
});

describe('required listings', () => {
  const present = readdirSync(join(root, 'scenarios'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.yaml'))
    .map((file) => file.replace(/\.yaml$/, ''));

  test('no two scenarios have the same name', () => {
    const names = present.map((path) => basename(path));
    expect(names).not.toEqual([]);
    expect(names.filter((name, i) => names.indexOf(name) !== i)).toEqual([]);
  });

  test('the reference configuration file parses without warnings', () => {
    expect(readClusterFile(join(root, 'src/config/reference.yaml')).warnings).toEqual([]);
  });

  test('the repository root contains only the allowed files and folders', () => {
    const { stdout } = spawnSync('git', ['ls-files', '--cached'], { cwd: root, encoding: 'utf8' });
    const top = [
      ...new Set(
        stdout
          .split('\n')
          .filter(Boolean)
          .map((path) => path.split('/')[0]!),
      ),
    ];
    const allowed = [
      ...[
        'package.json',
        'package-lock.json',
        'tsconfig.json',
        'tsconfig.pure.json',
        'src',
        'drivers',
        'scenarios',
        'packaging',
        'test',
      ],
      ...[
        'README.md',
        'LICENSE',
        'CHANGELOG.md',
        'CONTRIBUTING.md',
        'SECURITY.md',
        '.github',
        'docs',
        'binding.gyp',
        'bin',
        '.ci',
        '.gitattributes',
        '.git-blame-ignore-revs',
        '.gitignore',
      ],
      ...['.oxlintrc.json', '.oxfmtrc.json', 'vitest.config.ts', '.npmrc', 'debian', 'systemd'],
    ];
    expect(top.filter((name) => !allowed.includes(name))).toEqual([]);
  });
});
