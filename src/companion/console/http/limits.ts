/** The limits of the HTTP server of the web console and the metrics. */
export const HTTP_LIMITS = {
  /** The connections on which no request with a valid token is in progress. */
  idleConnections: 512,
  /** The requests with a valid token that are in progress, including event streams. */
  activeRequests: 256,
  /** The requests on one connection that have not been answered yet. */
  pipelinedRequests: 16,
  headerBytes: 16 * 1024,
  bodyBytes: 16 * 1024,
  /** The part of an event stream that a client has not read yet. */
  streamBacklogBytes: 2 * 1024 * 1024,
  /** The time to complete the TLS handshake, and then again to send the headers. */
  headersMs: 10_000,
  requestMs: 20_000,
  /** The time to read a complete response. */
  responseMs: 60_000,
} as const;
