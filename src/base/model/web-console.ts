/** The `console` settings, which say where the web console and the metrics are served. */

export interface WebConsoleConfig {
  /** The address and port to listen on, such as `127.0.0.1:7780` or `[::1]:7780`. */
  listen: string;
  /** Whether the web console may send admin commands to the cluster. */
  control: boolean;
  /** The paths of the PEM certificate and key. Either both are set, or neither is and plain HTTP is used. */
  cert?: string | undefined;
  key?: string | undefined;
}

/** Splits a listen address into host and port. An IPv6 address is returned without its brackets. */
export function splitHostAndPort(listen: string): { host: string; port: number } {
  const colon = listen.lastIndexOf(':');
  return { host: listen.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(listen.slice(colon + 1)) };
}
