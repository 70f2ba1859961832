/**
 * Finds the secrets in a configuration file, so that they can be redacted wherever else they appear. A program may
 * print its password, and an error message may quote it.
 */

import { secretValues, secretsInArgument } from '../../base/configured/secret.js';
import { parseCluster } from '../../config/parse.js';
import { ClusterFileError, type LocatedConfigProblem } from '../../config/problem.js';
import { YamlDocumentError, parseConfigYaml } from '../../config/reading/yaml-reader.js';
import { textWithoutSecrets } from '../../config/redaction/redacted-config.js';
import { findUrlTokens } from '../../config/redaction/secrets.js';

export interface ConfigSecretScan {
  /** The paths of the key file and the log, if they can be determined. */
  key: string | undefined;
  log: string | undefined;
  /**
   * The text with its secrets redacted. It is null if the configuration is invalid, because any part of it could then
   * be a secret.
   */
  shown: string | null;
  problems: LocatedConfigProblem[];
  secrets: string[];
}

/**
 * Matches command arguments that are harmless. The redacted configuration hides every argument, but hiding these
 * everywhere would make the event log unreadable.
 */
const PLAIN_ARGUMENT = /^(?:.{0,5}|--?[a-z][a-z-]*|\/[\w./-]*|[\d.:/]+|status|restart|reload|monitor)$/;

export function scanConfigForSecrets(text: string): ConfigSecretScan {
  try {
    const { key, log } = parseCluster(text);
    const shown = textWithoutSecrets(text);
    return {
      key,
      log: log.file,
      shown,
      problems: [],
      secrets: secretsInDocument(parseYamlOrNull(text), parseYamlOrNull(shown)),
    };
  } catch (error) {
    if (!(error instanceof ClusterFileError)) throw error;
    const { problems } = error;
    const key = /^key: *["']?([^\s"']+)/m.exec(text)?.[1];
    return { key, log: undefined, shown: null, problems, secrets: secretsInInvalidConfig(text, problems) };
  }
}

function parseYamlOrNull(text: string): unknown {
  try {
    return parseConfigYaml(text).value;
  } catch (error) {
    if (error instanceof YamlDocumentError) return null;
    throw error;
  }
}

/**
 * Returns the possible secrets of an invalid configuration: values with secret-like names, command arguments, and
 * everything that batond's error messages quote. It scans the raw text, which may not even be YAML.
 */
function secretsInInvalidConfig(text: string, problems: readonly LocatedConfigProblem[]): string[] {
  const pairs = [...text.matchAll(/([\w-]+) *: *(?:"([^"\n]*)|'([^'\n]*)|([^\s,{}[\]]+))/g)];
  const named = pairs.flatMap(([, name, ...forms]) => secretsInString(name!, forms.join('')));
  const commands = text.match(/\[\s*["']?\/[^\]]*|^ *- ["']?\/.*(?:\n *- .*)*/gm) ?? [];
  const words = commands.flatMap((command) => {
    const all = command.split(/,|\n *- /).map((word) => word.trim().replace(/^(["'])(.*)\1$/, '$2'));
    return [...all.slice(1).filter((word) => !PLAIN_ARGUMENT.test(word)), ...all.flatMap(secretsInArgument)];
  });
  const quoted = problems.flatMap((problem) => [...problem.text.matchAll(/"(.+?)(?:\.\.\.)?"/g)].map((it) => it[1]!));
  const value = parseYamlOrNull(text);
  return [...named, ...words, ...quoted, ...secretsInDocument(value, value)];
}

/**
 * Returns the secrets in a parsed configuration. `shown` is its redacted form, and any value that differs there is a
 * secret, whatever its name.
 */
function secretsInDocument(file: unknown, shown: unknown): string[] {
  const found: string[] = [];
  const keys = new Set<string>();
  const visit = (key: string, value: unknown, open: unknown): void => {
    if (typeof value === 'string') {
      found.push(...secretsInString(key, value));
      if (value !== open && !PLAIN_ARGUMENT.test(value)) found.push(value);
    } else if (typeof value === 'object' && value !== null) {
      const isList = Array.isArray(value);
      if (isList) found.push(...value.filter((word) => typeof word === 'string').flatMap(secretsInArgument));
      for (const [name, inner] of Object.entries(value)) {
        if (!isList) keys.add(name);
        visit(isList ? key : name, inner, (open as Record<string, unknown> | undefined)?.[name]);
      }
    }
  };
  visit('', file, shown);
  // A secret that is also a YAML key in the file is not redacted. For example, hiding the network name "public"
  // everywhere would reveal that it is also the SNMP community.
  return found.filter((secret) => !keys.has(secret));
}

function secretsInString(key: string, value: string): string[] {
  return [...secretValues({ [key]: value }), ...findUrlTokens(value)];
}
