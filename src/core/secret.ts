/** Detects and redacts passwords in the parameters and arguments of agents. */

export const REDACTED_PLACEHOLDER = '***';
/** A fragment of a secret that is shorter than this reveals nothing. */
const MIN_REVEALING_LENGTH = 3;

/** Matches the names of parameters with secret values. `_kg` covers `hexadecimal_kg`, the key of a BMC. */
const SECRET = /pass|secret|token|community|cookie|(?:api|access)[-_]?key|private|credential|_kg$/i;
/**
 * Matches parameter names that only look secret. A file name is not secret, whatever the file contains, and neither is
 * `private_ip`.
 */
const NO_SECRET = /[-_](?:script|file|dir|ip|address|backend)$/;
/** Matches the password in a URL such as `https://user:password@host`. */
const IN_URL = /\/\/[^/@\s]*:([^/@\s]+)@/;
/** Matches the single-letter options that precede a password in ipmitool, sshpass, snmpset and curl. */
const SHORT_SECRET = /^-[pPkcAXu]$/;
/** Matches the password in a list of mount options such as `user=db,password=word`. */
const IN_OPTIONS = /(?:pass\w*|secret)=([^,\s]+)/i;

/**
 * Returns the secrets in one command-line argument. It recognizes `--password=word`, `--password word`, `-P word` and
 * URLs with a password.
 */
export function secretsInArgument(argument: string, i: number, all: readonly string[]): string[] {
  const [, name, value] = /^([\w-]+)[=:](.+)$/.exec(argument) ?? [];
  if (name !== undefined && isSecret(name)) return [value!];
  const before = all[i - 1] ?? '';
  const isText = !/^(?:-|\/|\w+:\/\/|\d+$)/.test(argument);
  if (isText && before.startsWith('-') && (isSecret(before) || SHORT_SECRET.test(before))) return [argument];
  return IN_URL.exec(argument)?.slice(1) ?? [];
}

export function isSecret(parameter: string, value = ''): boolean {
  return (SECRET.test(parameter) && !NO_SECRET.test(parameter)) || IN_URL.test(value) || IN_OPTIONS.test(value);
}

/** Returns the value with its embedded secrets redacted, or null if the whole value is secret. */
export function redactParameterValue(parameter: string, value: string): string | null {
  if (isSecret(parameter)) return null;
  const hide = (text: string, pattern: RegExp): string =>
    text.replace(
      new RegExp(pattern, 'gi'),
      (all, secret: string) => all.slice(0, all.lastIndexOf(secret)) + REDACTED_PLACEHOLDER,
    );
  return hide(hide(value, IN_OPTIONS), IN_URL);
}

const capturedGroups = (pattern: RegExp, text: string): string[] =>
  [...text.matchAll(new RegExp(pattern, 'gi'))].map((match) => match[1]!);

/** Returns the secret parameter values, and also the parts of them that an agent might print separately. */
export function secretValues(parameters: Readonly<Record<string, string>>): string[] {
  return Object.entries(parameters)
    .filter(([name, value]) => value !== '' && isSecret(name, value))
    .flatMap(([, value]) => [
      ...new Set([value, ...value.split('\n'), ...capturedGroups(IN_OPTIONS, value), ...capturedGroups(IN_URL, value)]),
    ]);
}

/**
 * Redacts the secrets in one line of output. A secret may be split across two lines, so this also redacts the beginning
 * of a secret at the end of the line, and the rest of a secret that began at the end of `before`.
 */
export function redactSecrets(line: string, secrets: readonly string[], before = ''): string {
  for (const secret of secrets.filter((it) => it !== '').sort((a, b) => b.length - a.length)) {
    for (let cut = 1; cut < secret.length; cut++) {
      const rest = secret.slice(cut, cut + line.length);
      if (before.endsWith(secret.slice(0, cut)) && line.startsWith(rest))
        line = REDACTED_PLACEHOLDER + line.slice(rest.length);
    }
    line = line.replaceAll(secret, REDACTED_PLACEHOLDER);
    for (let length = secret.length - 1; length >= MIN_REVEALING_LENGTH; length--)
      if (line.endsWith(secret.slice(0, length))) line = line.slice(0, -length) + REDACTED_PLACEHOLDER;
  }
  return line;
}

/**
 * Redacts the query string of a health check URL, which may contain a token. The path is kept because it identifies the
 * check.
 */
export const redactUrlQuery = (url: string): string => url.replace(/\?.+/s, `?${REDACTED_PLACEHOLDER}`);
