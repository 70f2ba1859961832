/** Describes a site as plain data for diagrams: nodes and their NICs, switches, clients, the arbiter and packages. */

export interface ScenarioLayoutNic {
  name: string;
  /** The NIC's cable, or one cable per port for a bond or team. `port` names the switch port, if that is known. */
  cables: { card: string; switch: string; port?: string }[];
  /** The NIC's network in the configuration file. It is null if baton does not manage the NIC. */
  net: string | null;
  role: 'primary' | 'standby' | null;
  /** Whether the network carries only heartbeats. */
  private: boolean;
}

export interface ScenarioLayout {
  switches: { name: string; private: boolean }[];
  trunks: { name: string; ends: [string, string] }[];
  /** The nodes. `addresses` lists a node's own addresses without prefix lengths. */
  nodes: { name: string; nics: ScenarioLayoutNic[]; addresses: string[] }[];
  /** The nodes at the ends of the serial line. It is empty if there is no serial line. */
  serial: string[];
  clients: { name: string; switch: string; addresses: string[]; arbiter: boolean }[];
  /** The number of shared disks that serve as the arbiter. */
  disks: number;
  packages: { name: string; nodes: string[]; addresses: string[] }[];
}
