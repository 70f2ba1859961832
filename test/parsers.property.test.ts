/** Seeded property tests for baton's own text parsers. The binary formats have theirs beside their other tests. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { parseMetadata } from '../drivers/agent/metadata.js';
import { formatRoute, parseRoute } from '../drivers/route-text.js';
import { parseFault } from '../drivers/scenario/fault.js';
import { parseOperatorCommand } from '../drivers/scenario/operate.js';
import { parseTime } from '../src/cli/event-filter.js';
import { KeepalivedError } from '../src/cli/setup/keepalived/statement.js';
import { parseKeepalivedFile, splitCommandLine } from '../src/cli/setup/keepalived/syntax.js';
import { LineSplitter } from '../src/client/lines.js';
import { decodeTextFile } from '../src/config/reading/text-file.js';
import { parseYamlDocument, YamlDocumentError } from '../src/config/reading/yaml-reader.js';
import { formatConfigDuration, parseDuration } from '../src/config/values/duration.js';
import { formatRecordingLine, parseRecordingLine, type RecordedInput } from '../src/core/io/recording.js';
import { directoryForSuite } from './kit/scoped-directory.js';

vi.setConfig({ testTimeout: 60_000 });
const folder = directoryForSuite('parsers');

async function forAll<T>(values: fc.Arbitrary<T>, check: (value: T) => void, numRuns = 200): Promise<void> {
  await fc.assert(
    fc.property(values, (value) => void check(value)),
    { seed: 1, numRuns },
  );
}

/** Returns the result, or the error that was thrown. */
function outcomeOf(run: () => unknown): unknown {
  try {
    return run();
  } catch (error) {
    return error;
  }
}

const textOf = (...pieces: string[]): fc.Arbitrary<string> => fc.string({ unit: fc.constantFrom(...pieces) });
const word = fc.stringMatching(/^[a-h][a-z0-9]{0,7}$/);
const phrase = textOf('a', ' ', '#', '!', '{', '}', '"', 'ä');

function parseKeepalived(text: string): unknown {
  writeFileSync(join(folder, 'k.conf'), text);
  return parseKeepalivedFile(join(folder, 'k.conf'));
}

test('the YAML reader returns what the YAML library returns, or reports located problems', async () => {
  await forAll(
    textOf(
      'a: ',
      'b: ',
      '\n',
      '  ',
      '- ',
      '&x ',
      '*x ',
      '<<: ',
      '{',
      '}',
      '[',
      ']',
      ', ',
      'c',
      'a: &x { c: d }\n',
      '<<: *x\n',
    ),
    (text) => {
      const found = outcomeOf(() => parseYamlDocument(text).value);
      if (!(found instanceof YamlDocumentError)) expect(found).toEqual(parse(text, { merge: true }));
    },
    2000,
  );
});

test('the YAML reader accepts any value and an alias of it', async () => {
  await forAll(
    fc.object({ key: word, values: [fc.string(), fc.integer(), fc.boolean()], maxDepth: 2 }),
    (value) => {
      expect(parseYamlDocument(stringify([value, value])).value).toEqual([value, value]);
    },
    50,
  );
});

test('keepalived statements keep their quoted arguments and blocks', async () => {
  await forAll(
    fc.array(fc.record({ keyword: word, words: fc.array(phrase) })),
    (block) => {
      const lines = block.map(({ keyword, words }) => [keyword, ...words.map((it) => JSON.stringify(it))].join(' '));
      expect(parseKeepalived(`outer\n{ ${lines.join(' # }\n')}\n}`)).toMatchObject([{ keyword: 'outer', block }]);
    },
    50,
  );
});

test('any keepalived text is parsed or refused with a KeepalivedError', async () => {
  await forAll(textOf('a', ' ', '\n', '{', '}', '"', '\\', '#', '$', '\0', 'include ', '*', 'k.conf'), (text) => {
    const found = outcomeOf(() => parseKeepalived(text));
    if (!Array.isArray(found)) expect(found).toBeInstanceOf(KeepalivedError);
  });
});

test('a command line is split into the arguments that were quoted', async () => {
  await forAll(fc.array(phrase), (args) =>
    expect(splitCommandLine(args.map((it) => `'${it}'`).join(' '))).toEqual(args),
  );
});

test('a text is the same in every encoding and with every line ending', async () => {
  await forAll(
    fc.tuple(textOf('a', 'ä', '😀', '\n'), fc.constantFrom('\n', '\r', '\r\n'), fc.constantFrom('', '\ufeff')),
    ([text, end, mark]) => {
      const saved = `${mark}#${text.replaceAll('\n', end)}`;
      for (const bytes of [Buffer.from(saved), Buffer.from(saved, 'utf16le'), Buffer.from(saved, 'utf16le').swap16()]) {
        expect(decodeTextFile(bytes)).toBe(`#${text}`);
      }
    },
  );
});

test('lines do not depend on how the text is divided into chunks', async () => {
  await forAll(fc.array(textOf('a', '\n', '\r', '\u2028')), (chunks) => {
    const lines = new LineSplitter();
    expect([...chunks.flatMap((chunk) => lines.add(chunk)), lines.rest]).toEqual(chunks.join('').split('\n'));
  });
});

test('durations and times are parsed to the value that was formatted', async () => {
  await forAll(fc.nat(), (ms) => {
    expect(parseDuration(formatConfigDuration(ms))).toBe(ms);
    expect(parseTime(formatConfigDuration(ms), 1e12)).toBe(1e12 - ms);
    expect(parseTime(new Date(ms * 999).toISOString(), 0)).toBe(ms * 999);
  });
});

test('any other text is a finite time or no time', async () => {
  await forAll(textOf('2026-02-', '30', '99', '1', ':', 'T', '-', ' ', 'd', 'min', ' ago'), (text) => {
    expect(Number.isFinite(parseTime(text, 1e12) ?? 0)).toBe(true);
  });
});

test('a route is formatted as it was written', async () => {
  await forAll(
    fc.tuple(fc.ipV4(), word, fc.subarray(['metric 5', 'src 10.0.0.1', 'mtu 1400', 'table 7', 'onlink'])),
    ([via, nic, options]) => {
      const line = [`default via ${via} dev ${nic}`, ...options].join(' ');
      expect(formatRoute(parseRoute(line))).toBe(line);
    },
  );
});

test('any fault is parsed or refused with a deliberate error', async () => {
  await forAll(
    fc.tuple(
      fc.constantFrom('drop', 'loss', 'delay', 'freeze', 'constructor'),
      fc.subarray(['in', 'alpha.eth0', 'alpha', '5%', '1s', '.']),
    ),
    ([verb, words]) => {
      const found = outcomeOf(() => parseFault([verb, ...words].join(' ')));
      expect(found).toMatchObject(found instanceof Error ? { name: 'Error' } : { fault: verb });
    },
  );
});

test('an operator command in a scenario keeps its arguments', async () => {
  await forAll(fc.tuple(word, phrase), ([name, reason]) => {
    expect(parseOperatorCommand(['package', 'lock', name, '--reason', reason])).toMatchObject({
      package: name,
      reason,
    });
  });
});

test('a line of a recording keeps its text and bytes', async () => {
  await forAll(fc.record({ text: fc.string({ unit: 'binary-ascii' }), bytes: fc.uint8Array() }), (input) => {
    const entry = { at: 1, input } as unknown as RecordedInput;
    expect(parseRecordingLine(formatRecordingLine(entry))).toEqual(entry);
  });
});

test('agent metadata keeps its parameters, and is invalid if it is cut short', async () => {
  await forAll(fc.tuple(fc.array(fc.record({ name: word, required: fc.boolean() })), fc.nat()), ([parameters, cut]) => {
    const tags = parameters.map(({ name, required }) => `<parameter name="${name}" required="${Number(required)}"/>`);
    const xml = `<resource-agent name="a"><parameters>${tags.join('\n')}</parameters></resource-agent>`;
    expect(parseMetadata(xml)).toMatchObject({ parameters });
    expect(parseMetadata(xml.slice(0, cut % xml.length))).toBeNull();
  });
});
