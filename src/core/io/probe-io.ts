/** Defines the actions and inputs of the reachability probes, which test a package as its clients use it. */

/** By default, Linux assigns a port from this number on to a socket that does not ask for a particular one. */
export const EPHEMERAL_PORT_MIN = 32_768;

/** One port of a virtual IP. The address is in canonical form. */
export interface ServicePort {
  address: string;
  protocol: 'tcp' | 'udp';
  port: number;
}

/** What clients outside the cluster got from a port. The three counts are increments since the previous reading. */
export interface PortReading extends ServicePort {
  /** The SYN segments or datagrams that arrived, before the host's firewall. */
  attempts: number;
  /** The SYN-ACK segments or datagrams that left, after the host's firewall. */
  replies: number;
  /** The completed TCP handshakes, estimated from a sample on a busy node. For UDP, the replies up to `attempts`. */
  answered: number;
  /** Whether a TCP client has completed a handshake or acknowledged new data in the last two seconds. */
  hasProgress: boolean;
  /**
   * Whether a socket is bound to the port on this address or on all addresses, or null if that is unknown. A port that
   * DNAT or IPVS serves needs no socket.
   */
  isListening: boolean | null;
}

export type ProbeAction =
  /**
   * Replaces what `clients-counted` reports. Clients are counted on `addresses`, the virtual IPs that are active on
   * this node, unless their source is in `ignored`. Listeners are reported for all `ports`, which are in order of
   * importance. Another port of these addresses is reported for a minute after it has answered a client. With
   * `reportsProbed`, the readings also name the ports at which an attempt from an ignored source has arrived.
   */
  | {
      kind: 'watch-clients';
      addresses: string[];
      ports: ServicePort[];
      ignored: string[];
      reportsProbed?: true;
      /** The NICs that carry clients although the configuration does not list them. */
      unlistedNics?: string[];
      /** No package of this node needs its clients counted, so the kernel's rules for that are removed. */
      isOff?: true;
    }
  /**
   * Sends an echo request from that source address. The kernel routes and filters it like a reply to a client, so `nic`
   * only gives a link-local target its scope. A reply on any interface is delivered as `ping-answered`.
   */
  | { kind: 'ping-from'; source: string; target: string; nic: string };

export type ProbeInput =
  /**
   * Lists the ports that had traffic or whose listener has changed, and all ports after `watch-clients`. It arrives at
   * most once a second, and only with news. While `isCounting` is false, the absence of traffic means nothing.
   */
  | { kind: 'clients-counted'; isCounting: boolean; ports: PortReading[]; probed?: ServicePort[] }
  | { kind: 'ping-answered'; source: string; target: string }
  /** Only version 0.4.0 asks for this input, which its recordings contain. It is ignored. */
  | { kind: 'handshakes-watched'; id: number; requested: boolean; accepted: boolean };
