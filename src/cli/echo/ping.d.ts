/** Declares the part of the npm package ping 0.4 that baton uses, because the package has no type definitions. */
declare module 'ping' {
  export interface PingAnswer {
    alive: boolean;
    /** The mean round-trip time in milliseconds as text, or `unknown`. */
    avg: string;
    /** The packet loss in percent, as text. */
    packetLoss: string;
    output: string;
  }
  export interface PingSettings {
    /** The number of seconds to wait for one reply. */
    timeout?: number;
    min_reply?: number;
    /** The number of payload bytes after the ICMP header. */
    packetSize?: number;
    v6?: boolean;
    numeric?: boolean;
    extra?: string[];
  }
  const ping: { promise: { probe(host: string, settings?: PingSettings): Promise<PingAnswer> } };
  export default ping;
}
