/** An entry of `notify`: who is told of what. */

export type Notification =
  | { kind: 'webhook'; url: string }
  | { kind: 'mail'; to: string[]; from: string; server: string }
  | { kind: 'snmp'; host: string; port: number; community: string }
  | { kind: 'exec'; command: string[] };
