/**
 * Finds the secrets of a cluster file, so that they can be hidden wherever else they have got to: a program may print its password, and
 * an error may quote it.
 */
import { DocumentError, readDocument } from '../config/document.js';
import { parseCluster } from '../config/parse.js';
import { ClusterFileError, type Problem } from '../config/problem.js';
import { tokensIn } from '../daemon/secrets.js';
import { textWithoutSecrets } from '../daemon/shown-file.js';
import { secretValues, secretWords } from '../secret.js';

export interface Examined {
  /** Paths of the key file and the log, as far as it can be told. */
  key: string | undefined;
  log: string | undefined;
  /** The text without secrets; null: it is not valid, so nobody can tell which of its words are none. */
  shown: string | null;
  problems: Problem[];
  secrets: string[];
}

/** The shown file hides every argument of a command. These tell nothing, and a journal without them could not be read. */
const PLAIN_ARGUMENT = /^(?:.{0,5}|--?[a-z][a-z-]*|\/[\w./-]*|[\d.:/]+|status|restart|reload|monitor)$/;

export function examine(text: string): Examined {
  try {
    const { key, log } = parseCluster(text);
    const shown = textWithoutSecrets(text);
    return { key, log: log.file, shown, problems: [], secrets: secretsOfValue(valueOf(text), valueOf(shown)) };
  } catch (error) {
    if (!(error instanceof ClusterFileError)) throw error;
    const { problems } = error;
    const key = /^key: *["']?([^\s"']+)/m.exec(text)?.[1];
    return { key, log: undefined, shown: null, problems, secrets: secretsOfInvalid(text, problems) };
  }
}

function valueOf(text: string): unknown {
  try {
    return readDocument(text, { asWritten: true }).value;
  } catch (error) {
    if (error instanceof DocumentError) return null;
    throw error;
  }
}

/**
 * What has a telling name or follows a program in a list, read off the text in case it is no YAML; and all that the complaints of
 * batond quote of it.
 */
function secretsOfInvalid(text: string, problems: readonly Problem[]): string[] {
  const pairs = [...text.matchAll(/([\w-]+) *: *(?:"([^"\n]*)|'([^'\n]*)|([^\s,{}[\]]+))/g)];
  const named = pairs.flatMap(([, name, ...forms]) => secretsOfText(name!, forms.join('')));
  const commands = text.match(/\[\s*["']?\/[^\]]*|^ *- ["']?\/.*(?:\n *- .*)*/gm) ?? [];
  const words = commands.flatMap((command) => {
    const all = command.split(/,|\n *- /).map((word) => word.trim().replace(/^(["'])(.*)\1$/, '$2'));
    return [...all.slice(1).filter((word) => !PLAIN_ARGUMENT.test(word)), ...all.flatMap(secretWords)];
  });
  const quoted = problems.flatMap((problem) => [...problem.text.matchAll(/"(.+?)(?:\.\.\.)?"/g)].map((it) => it[1]!));
  const value = valueOf(text);
  return [...named, ...words, ...quoted, ...secretsOfValue(value, value)];
}

/** `shown`: the same file as it is shown. What differs there is a secret, whatever it is called. */
function secretsOfValue(file: unknown, shown: unknown): string[] {
  const found: string[] = [];
  const keys = new Set<string>();
  const visit = (key: string, value: unknown, open: unknown): void => {
    if (typeof value === 'string') {
      found.push(...secretsOfText(key, value));
      if (value !== open && !PLAIN_ARGUMENT.test(value)) found.push(value);
    } else if (typeof value === 'object' && value !== null) {
      const isList = Array.isArray(value);
      if (isList) found.push(...value.filter((word) => typeof word === 'string').flatMap(secretWords));
      for (const [name, inner] of Object.entries(value)) {
        if (!isList) keys.add(name);
        visit(isList ? key : name, inner, (open as Record<string, unknown> | undefined)?.[name]);
      }
    }
  };
  visit('', file, shown);
  // To hide the name of a net everywhere because an SNMP community is "public" too would give the community away.
  return found.filter((secret) => !keys.has(secret));
}

function secretsOfText(key: string, value: string): string[] {
  return [...secretValues({ [key]: value }), ...tokensIn(value)];
}
