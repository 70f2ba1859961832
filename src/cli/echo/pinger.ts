/** Defines the interface through which `baton test` sends echo requests (ping), whether by a program or by a socket. */
export interface EchoRequests {
  /** The NIC from which requests are sent. Only replies that arrive on this NIC are counted. */
  nic: string;
  to: string;
  count: number;
  /** The size of the whole IP packet, including the header, as for an MTU. */
  bytes: number;
  /** Whether fragmentation is forbidden, so that a router drops a packet that it cannot forward in one piece. */
  whole: boolean;
}

export interface EchoReplies {
  received: number;
  /** The mean round-trip time, or null if there was no reply. */
  meanMs: number | null;
}

export interface Pinger {
  /** Sends the echo requests and counts the replies. The promise rejects if this host cannot send them at all. */
  ask(requests: EchoRequests): Promise<EchoReplies>;
  close(): void;
}

/** The interval between two requests to one address. It is the minimum that ping allows for unprivileged users. */
export const ECHO_INTERVAL_MS = 200;
/** How long to wait for one reply. */
export const ECHO_TIMEOUT_MS = 1000;
