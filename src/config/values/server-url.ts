/** The `server` of a receiver of `notify`. */

/** The schemes that a kind's `server` may have. The first one is meant where none is written. */
const SCHEMES = { mail: ['smtp:', 'smtps:'], syslog: ['udp:', 'tcp:'] };

/** Reads `host`, `host:port` or `scheme://user:password@host:port`. Null: it is none of these. */
export function serverUrl(kind: keyof typeof SCHEMES, server: string): URL | null {
  const text = server.includes('://') ? server : `${SCHEMES[kind][0]}//${server}`;
  if (!URL.canParse(text)) return null;
  const url = new URL(text);
  const isBare = url.hostname !== '' && url.pathname.length <= 1 && url.search === '' && url.hash === '';
  return isBare && SCHEMES[kind].includes(url.protocol) ? url : null;
}

/** As a socket wants it: an IPv6 address has no brackets. */
export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '');
