/** Which of the parameters and arguments of agents are passwords. */

export const HIDDEN = '***';
/** Fewer characters of a secret give nothing away. */
const TELLING_LENGTH = 3;

/** Names of parameters whose values nobody is to read: `hexadecimal_kg` is the key of a BMC. */
const SECRET = /pass|secret|token|community|cookie|(?:api|access)[-_]?key|private|credential|_kg$/i;
/** The name of a file is no secret, whatever is in the file, and neither is `private_ip`. */
const NO_SECRET = /[-_](?:script|file|dir|ip|address|backend)$/;
/** `https://user:password@host` */
const IN_URL = /\/\/[^/@\s]*:([^/@\s]+)@/;
/** Options of one letter before a password: those of ipmitool, sshpass, snmpset and curl. */
const SHORT_SECRET = /^-[pPkcAXu]$/;
/** `user=db,password=word`, as mount options have it. */
const IN_OPTIONS = /(?:pass\w*|secret)=([^,\s]+)/i;

/** Of `--password=word`, `--password word`, `-P word` and an URL with one in it. */
export function secretWords(word: string, i: number, all: readonly string[]): string[] {
  const [, name, value] = /^([\w-]+)[=:](.+)$/.exec(word) ?? [];
  if (name !== undefined && isSecret(name)) return [value!];
  const before = all[i - 1] ?? '';
  const isText = !/^(?:-|\/|\w+:\/\/|\d+$)/.test(word);
  if (isText && before.startsWith('-') && (isSecret(before) || SHORT_SECRET.test(before))) return [word];
  return IN_URL.exec(word)?.slice(1) ?? [];
}

export function isSecret(parameter: string, value = ''): boolean {
  return (SECRET.test(parameter) && !NO_SECRET.test(parameter)) || IN_URL.test(value) || IN_OPTIONS.test(value);
}

/** The value without the secrets that are a part of it; null: all of it is secret. */
export function openPart(parameter: string, value: string): string | null {
  if (isSecret(parameter)) return null;
  const hide = (text: string, pattern: RegExp): string =>
    text.replace(new RegExp(pattern, 'gi'), (all, secret: string) => all.slice(0, all.lastIndexOf(secret)) + HIDDEN);
  return hide(hide(value, IN_OPTIONS), IN_URL);
}

const allOf = (pattern: RegExp, text: string): string[] =>
  [...text.matchAll(new RegExp(pattern, 'gi'))].map((match) => match[1]!);

/** With the parts of them that an agent may print alone. */
export function secretValues(parameters: Readonly<Record<string, string>>): string[] {
  return Object.entries(parameters)
    .filter(([name, value]) => value !== '' && isSecret(name, value))
    .flatMap(([, value]) => [
      ...new Set([value, ...value.split('\n'), ...allOf(IN_OPTIONS, value), ...allOf(IN_URL, value)]),
    ]);
}

/**
 * Lines may have been cut within a secret. So the end of the line is hidden, too, if a secret begins with it, and its beginning, if that
 * goes on with a secret whose first part is the end of `before`.
 */
export function withoutValues(line: string, secrets: readonly string[], before = ''): string {
  for (const secret of secrets.filter((it) => it !== '').sort((a, b) => b.length - a.length)) {
    for (let cut = 1; cut < secret.length; cut++) {
      const rest = secret.slice(cut, cut + line.length);
      if (before.endsWith(secret.slice(0, cut)) && line.startsWith(rest)) line = HIDDEN + line.slice(rest.length);
    }
    line = line.replaceAll(secret, HIDDEN);
    for (let length = secret.length - 1; length >= TELLING_LENGTH; length--)
      if (line.endsWith(secret.slice(0, length))) line = line.slice(0, -length) + HIDDEN;
  }
  return line;
}

/** Of a check. Its path tells which check it is; a token would be in its query. */
export const withHiddenQuery = (url: string): string => url.replace(/\?.+/s, `?${HIDDEN}`);
