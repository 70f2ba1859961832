/** What is wrong with one NIC of the cluster file on this host, and how to mend it. */
export interface NicFinding {
  nic: string;
  net: string;
  what:
    | 'missing'
    | 'other-name'
    | 'own-target'
    | 'floating-elsewhere'
    | 'other-node'
    | 'wrong-node'
    | 'port'
    | 'not-ethernet'
    | 'link-type'
    | 'standby-address'
    | 'dhcp'
    | 'mtu'
    | 'admin-down'
    | 'child'
    | 'bond-blind'
    | 'bond-slow'
    | 'lag-ports'
    | 'one-switch'
    | 'same-card'
    | 'elsewhere'
    | 'service-address'
    | 'only-address';
  /** `error`: baton cannot work with this NIC. `warning`: it works, but not as well as one hopes. */
  severity: 'error' | 'warning';
  text: string;
  /** What to do about it. */
  fix: string;
}
