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
/** Matches further names of credentials, which are too short to be matched anywhere in a name. */
const SHORT_NAME =
  /(?:^|[-_])(?:pwd?|psk|sig|signature|authorization|(?:auth|app|account|routing|license)[-_]?key)$|(?:bind|root)pw$/i;
/** Matches a credential in options, connection strings and HTTP headers. */
const IN_TEXT =
  /(?:(?:token|pwd|api[-_]?key|[?&](?:key|auth))=|--(?:password|token|secret|requirepass) |bearer |authorization: basic )([^,;&\s'"]+)/i;
const TOKEN_MIN_LENGTH = 10;

/**
 * Returns the secrets in one command-line argument. It recognizes `--password=word`, `--password word`, `-P word` and
 * URLs with a password.
 */
export function secretsInArgument(argument: string, i: number, all: readonly string[]): string[] {
  const [, name, value] = /^([\w-]+)[=:](.+)$/.exec(argument) ?? [];
  if (name !== undefined && isCredentialName(name)) return [...new Set([value!, ...embeddedSecrets(argument)])];
  const before = all[i - 1] ?? '';
  const isText = !/^(?:-|\/|\w+:\/\/|\d+$)/.test(argument);
  if (isText && before.startsWith('-') && (isSecret(before) || SHORT_SECRET.test(before))) return [argument];
  return embeddedSecrets(argument);
}

/**
 * Returns the values to mask in a command's output: its recognized secrets, and every other argument that looks like a
 * password. Masking plain words, paths and host names as well would make the output unreadable.
 */
export function secretsInCommand([, ...args]: readonly string[]): string[] {
  const values = args.map((word) => word.replace(/^[\w-]+=(?=[^=])|^-p/, ''));
  const unnamed = values.filter(
    (word) =>
      /^[^-/\s]\S{5,}$/.test(word) &&
      /[a-z]/i.test(word) &&
      (/\d/.test(word) || isToken(word)) &&
      !/:\/\/|\.[a-z]+(?::\d+)?$/.test(word),
  );
  const named = args.flatMap(secretsInArgument).flatMap((secret) => [secret, secret.slice(secret.indexOf(':') + 1)]);
  // The argument of `sh -c` is code, although `-c` precedes the community in SNMP commands.
  return [...new Set([...named, ...args.flatMap(embeddedSecrets), ...unnamed])].filter(
    (secret) => secret.length >= MIN_REVEALING_LENGTH && !(secret.includes(' ') && args[0] === '-c'),
  );
}

function embeddedSecrets(text: string): string[] {
  return [
    ...new Set([
      ...[IN_OPTIONS, IN_URL, IN_TEXT].flatMap((pattern) => capturedGroups(pattern, text)),
      ...secretsInUrls(text),
    ]),
  ];
}

const isCredentialName = (name: string): boolean => isSecret(name) || SHORT_NAME.test(name);

/** Returns whether a parameter must be masked. It covers more than `isSecret`, on which the IDs of programs depend. */
export function holdsCredential(parameter: string, value: string): boolean {
  return isCredentialName(parameter) || embeddedSecrets(value).length > 0;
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
    .filter(([name, value]) => value !== '' && holdsCredential(name, value))
    .flatMap(([, value]) => [...new Set([value, ...value.split('\n'), ...embeddedSecrets(value)])]);
}

/**
 * Redacts the secrets in one line of output. A secret may be split across two lines, so this also redacts the beginning
 * of a secret at the end of the line, and the rest of a secret that began at the end of `before`.
 */
export function redactSecrets(line: string, secrets: readonly string[], before = ''): string {
  for (const secret of secrets.filter((it) => it !== '').sort((a, b) => b.length - a.length)) {
    for (let cut = 1; cut < secret.length; cut++) {
      const rest = secret.slice(cut, cut + line.length);
      if (before.endsWith(secret.slice(0, cut)) && line.startsWith(rest)) {
        line = REDACTED_PLACEHOLDER + line.slice(rest.length);
      }
    }
    line = line.replaceAll(secret, REDACTED_PLACEHOLDER);
    for (let length = secret.length - 1; length >= MIN_REVEALING_LENGTH; length--) {
      if (line.endsWith(secret.slice(0, length))) line = line.slice(0, -length) + REDACTED_PLACEHOLDER;
    }
  }
  return line;
}

/**
 * Redacts the login, query and fragment of a URL, and the tokens in its path. The rest of the path is kept because it
 * identifies a health check.
 */
export function redactUrlQuery(url: string): string {
  return url
    .replace(/\/\/[^/?#]*@/, `//${REDACTED_PLACEHOLDER}@`)
    .replace(/([?#;]).+/s, `$1${REDACTED_PLACEHOLDER}`)
    .replace(/(?<=[^/]\/)[^/?#;]+/g, (segment, at: number, all: string) =>
      all[at - 2] !== ':' && isToken(segment) ? REDACTED_PLACEHOLDER : segment,
    );
}

/** Returns whether a segment of a URL's path looks random. Words, even with a version number, do not. */
function isToken(segment: string): boolean {
  return (
    segment.length >= TOKEN_MIN_LENGTH &&
    !segment.split(/[-_.]/).every((word) => /^(?:[A-Z]?[a-z]{2,15}(?:[A-Z][a-z]{2,15}){0,3}|v?\d{0,2})$/.test(word))
  );
}

/** Returns the credentials in all URLs in the text, both as written and decoded. */
export function secretsInUrls(text: string): string[] {
  const found = [...text.matchAll(/:\/\/(?:([^/?#\s]*)@)?[^/?#\s]*([^?#;\s'"]*)([^\s'"]*)/g)].flatMap(
    ([, login = '', path = '', query = '']) => [
      // A login without a password is a user name, unless it looks like a token.
      ...(login.includes(':') ? [login.slice(login.indexOf(':') + 1)] : []),
      ...[login.split(':')[0]!, ...path.split('/')].filter(isToken),
      ...query.split(/[?#;&]/).flatMap((pair) => {
        const value = pair.slice(pair.indexOf('=') + 1);
        return isToken(value) || (pair.includes('=') && isCredentialName(pair.split('=')[0]!)) ? value : [];
      }),
    ],
  );
  return [...new Set(found.flatMap((secret) => [secret, percentDecoded(secret)]))].filter((secret) => secret !== '');
}

function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
