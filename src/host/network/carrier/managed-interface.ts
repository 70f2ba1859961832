/** Describes how systemd-networkd or NetworkManager configures an interface. */

interface Settings {
  nic: string;
  usesDhcp: boolean;
  /** Whether the manager's files tell it to keep the interface configured without a carrier. */
  ignoresCarrier: boolean;
}

export interface NetworkdInterface extends Settings {
  manager: 'systemd-networkd';
  /** The name of the `.network` file, without its directory. */
  file: string;
  /** Whether a file other than baton's drop-in sets `ConfigureWithoutCarrier=`. */
  hasOwnCarrierSetting: boolean;
  hasPolicyRules: boolean;
  hasIpv4Gateway: boolean;
  hasCarrier: boolean;
  /** The drop-ins that networkd has loaded. It is null if its version does not tell. */
  loadedDropIns: string[] | null;
}

export type ManagedInterface = NetworkdInterface | (Settings & { manager: 'NetworkManager' });
