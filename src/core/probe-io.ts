/** Defines the actions and inputs of the reachability probes, which test a package as its clients use it. */
import type { Ms } from './time.js';

export type ProbeAction =
  /**
   * Sends an echo request from that source address. The kernel routes and filters it like a reply to a client, so `nic`
   * only gives a link-local target its scope. A reply on any interface is delivered as `ping-answered`.
   */
  | { kind: 'ping-from'; source: string; target: string; nic: string }
  /**
   * Watches the TCP handshakes of a local address and port on the wire, outside the host's firewall. The result is
   * `handshakes-watched`, after `forMs`.
   */
  | { kind: 'watch-handshakes'; id: number; address: string; port: number; forMs: Ms };

export type ProbeInput =
  | { kind: 'ping-answered'; source: string; target: string }
  /** `requested` means that a SYN arrived from another host, and `accepted` that a SYN-ACK left for any other host. */
  | { kind: 'handshakes-watched'; id: number; requested: boolean; accepted: boolean };
