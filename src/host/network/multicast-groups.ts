/** Lists the multicast groups that programs have joined on this host. */

import { readMulticastGroups } from '../../../drivers/linux/host-network/multicast.js';
import { readFileOrNull } from '../host-files.js';

/** Every host is in some of these groups, for neighbor discovery and service discovery. */
const LINK_LOCAL_GROUP = /^(?:224\.0\.0\.|ff.[12]:)/;

export function listJoinedGroups(nics: readonly string[]): { nic: string; group: string }[] {
  const groupsByIndex = readMulticastGroups();
  return nics.flatMap((nic) => {
    const groups = groupsByIndex.get(Number(readFileOrNull(`/sys/class/net/${nic}/ifindex`))) ?? [];
    return groups.filter((group) => !LINK_LOCAL_GROUP.test(group)).map((group) => ({ nic, group }));
  });
}
