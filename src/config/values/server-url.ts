/** Parses the `server` setting of a `notify` receiver. */

/** The URL schemes that each kind of receiver allows. The first is the default. */
const SCHEMES = { mail: ['smtp:', 'smtps:'], syslog: ['udp:', 'tcp:'] };

/**
 * Percent-encodes the characters of a login that would end the host part of the URL. The login reaches to the last `@`.
 * Existing escapes stay, so a valid URL does not change.
 */
export function escapeLogin(url: string): string {
  return url.replace(/(?<=^\w+:\/\/[^:/]*:).*(?=@)/, (password) => password.replace(/[/?#\\]/g, encodeURIComponent));
}

/** Parses `host`, `host:port` or `scheme://user:password@host:port`. Returns null for anything else. */
export function parseServerUrl(kind: keyof typeof SCHEMES, server: string): URL | null {
  const text = server.includes('://') ? server : `${SCHEMES[kind][0]}//${server}`;
  if (!URL.canParse(text)) return null;
  const url = new URL(text);
  const isBare = url.hostname !== '' && url.pathname.length <= 1 && url.search === '' && url.hash === '';
  return isBare && SCHEMES[kind].includes(url.protocol) ? url : null;
}

/** Returns the URL's host in the form that a socket needs, without the brackets around an IPv6 address. */
export const urlHostWithoutBrackets = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '');
