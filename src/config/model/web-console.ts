/** `console`: where the live page and the metrics are served. */

export interface WebPage {
  /** `127.0.0.1:7780`, `[::1]:7780`. */
  listen: string;
  /** May the cluster be steered from the page? */
  control: boolean;
  /** Paths of PEM files: both, or neither and plain HTTP. */
  cert?: string | undefined;
  key?: string | undefined;
}

/** An IPv6 address comes without its brackets. */
export function hostAndPort(listen: string): { host: string; port: number } {
  const colon = listen.lastIndexOf(':');
  return { host: listen.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(listen.slice(colon + 1)) };
}
