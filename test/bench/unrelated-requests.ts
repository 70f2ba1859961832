/** Imitates a busy LAN for `standbyNetwork`, on which hosts ask for addresses that do not belong to the cluster. */

import { spawn } from 'node:child_process';

/**
 * Sends 1,000 requests a second. Half of them come from the namespace's own addresses, which belong to the router, and
 * a quarter are neighbor solicitations.
 */
const SENDER = `import itertools, socket, struct, time
link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
link.bind((next(name for _, name in socket.if_nameindex() if name != 'lo'), 0))
ipv4, ipv6 = socket.inet_aton, lambda text: socket.inet_pton(socket.AF_INET6, text)

def arp(mac, sender, target):
    return b'\\xff' * 6 + mac + struct.pack('!HHHBBH', 0x806, 1, 0x800, 6, 4, 1) + mac + sender + bytes(6) + target

def solicitation(mac, sender, target):
    group = ipv6('ff02::1:ff00:0')[:13] + target[13:]
    message = struct.pack('!HHI', 135 << 8, 0, 0) + target + bytes([1, 1]) + mac
    words = sum(struct.unpack('!32H', sender + group + message)) + len(message) + 58
    message = message[:2] + struct.pack('!H', -words % 0xffff) + message[4:]
    header = struct.pack('!HIHBB', 0x86dd, 6 << 28, len(message), 58, 255)
    return b'33' + group[12:] + mac + header + sender + group + message

frames = []
for n in range(1, 201):
    router = (link.getsockname()[4], ipv4('10.77.0.254'), ipv6('fd77::fe'))
    other = (bytes([2, 0, 0, 0, 9, n]), ipv4(f'10.77.9.{n}'), ipv6(f'fd77::9:{n}'))
    for mac, four, six in (router, other):
        frames.append(arp(mac, four, ipv4(f'10.77.8.{n}')) if n % 4 else solicitation(mac, six, ipv6(f'fd77::8:{n}')))
start = time.monotonic()
for sent, frame in enumerate(itertools.cycle(frames)):
    time.sleep(max(0, start + sent / 1000 - time.monotonic()))
    link.send(frame)`;

/** The lab ends the sender when it is destroyed. */
export function startUnrelatedRequests(namespace: string): void {
  spawn('ip', ['netns', 'exec', namespace, 'python3', '-c', SENDER], { stdio: ['ignore', 'ignore', 'inherit'] });
}
