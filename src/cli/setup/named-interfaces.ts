/** Recognizes the names of this host's interfaces on the command lines of `init`, `join` and `discover`. */

import { parsePrefix } from '../../config/values/address.js';
import { listHostNics } from '../../host/host.js';
import { splitNodeAndNic } from '../../render/text/subject.js';
import { CommandFailure, EXIT } from '../command.js';

async function listNicNames(): Promise<string[]> {
  return (await listHostNics().catch(() => [])).map(({ nic }) => nic);
}

/** Returns the values of `--interface`, without the name of this node before them. */
export async function chosenInterfaces(flags: { node: string; interface?: string[] | undefined }): Promise<string[]> {
  const words = flags.interface ?? [];
  if (!words.some((word) => word.startsWith(flags.node))) return words;
  const nics = await listNicNames();
  return words.map((word) => splitNodeAndNic(word, [flags.node], nics).nic);
}

/** Throws `CommandFailure` if one of the words that should be addresses is an interface. */
export async function refuseInterfaceAsAddress(words: readonly string[]): Promise<void> {
  if (words.every((word) => parsePrefix(word, true) !== null)) return;
  const nic = (await listNicNames()).find((name) => words.includes(name));
  if (nic !== undefined) {
    throw new CommandFailure(
      `${nic} is an interface, and not an address. Use --interface ${nic}.\nWith an unused address as the virtual IP, run: baton init ADDRESS --interface ${nic}`,
      EXIT.usage,
    );
  }
}
