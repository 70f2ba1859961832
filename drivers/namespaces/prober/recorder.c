/*
 * Records every baton frame that enters a switch on the given ports. On SIGUSR1 it replays them all through another
 * port.
 */
#define _GNU_SOURCE
#include "prober.h"

#include <arpa/inet.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

enum { PORTS_MAX = 64, FRAMES_MAX = 65536, FRAME_MAX = 2048, A_TICK = 25 };
/* The EtherType of baton's poll frames, and the UDP port of its heartbeats. */
enum { ETHERTYPE_BATON = 0x88b5, PORT_BATON = 7789 };
/* The offsets of the protocol and destination port fields, assuming no IP options (RFC 791, RFC 8200). */
enum { IP4_PROTOCOL = 23, IP4_PORT = 36, IP6_PROTOCOL = 20, IP6_PORT = 56 };

static struct kept {
    ssize_t length;
    uint8_t *frame;
} kept[FRAMES_MAX];
static int kept_count, played, playing, taps[PORTS_MAX], tap_count, out = -1;
static volatile sig_atomic_t asked;

static int equals_u16(const uint8_t *at, int value) {
    return (at[0] << 8 | at[1]) == value;
}

static int is_ours(const uint8_t *frame, ssize_t length) {
    if (equals_u16(frame + 12, ETHERTYPE_BATON))
        return 1;
    if (equals_u16(frame + 12, ETHERTYPE_IP))
        return length > IP4_PORT + 2 && frame[IP4_PROTOCOL] == IPPROTO_UDP && equals_u16(frame + IP4_PORT, PORT_BATON);
    return equals_u16(frame + 12, ETHERTYPE_IPV6) && length > IP6_PORT + 2 && frame[IP6_PROTOCOL] == IPPROTO_UDP &&
           equals_u16(frame + IP6_PORT, PORT_BATON);
}

static void drain(void *self, uint32_t events) {
    uint8_t frame[FRAME_MAX];
    struct sockaddr_ll from;
    (void)events;
    for (;;) {
        socklen_t size = sizeof from;
        ssize_t length = recvfrom(*(int *)self, frame, sizeof frame, 0, (struct sockaddr *)&from, &size);
        if (length < 0)
            return;
        if (playing || from.sll_pkttype == PACKET_OUTGOING || length < 14 || !is_ours(frame, length) || kept_count == FRAMES_MAX)
            continue;
        struct kept *one = &kept[kept_count++];
        *one = (struct kept){length, malloc(length)};
        if (!one->frame)
            die("malloc");
        memcpy(one->frame, frame, length);
    }
}

void recorder_hear(const char *port) {
    static struct watch watches[PORTS_MAX];
    if (tap_count == PORTS_MAX)
        die("record");
    int *tap = &taps[tap_count];
    watches[tap_count] = (struct watch){drain, tap};
    /* ETH_P_ALL is needed, because a socket bound to one EtherType receives nothing on a bridge port. */
    open_tap(tap, &watches[tap_count++], port, ETH_P_ALL);
}

static void on_play_signal(int number) {
    (void)number;
    asked = 1;
}

void recorder_play_by(const char *nic) {
    out = open_sender(nic);
    signal(SIGUSR1, on_play_signal);
}

void recorder_tick(void) {
    if (asked) {
        asked = played = 0;
        playing = 1;
    }
    for (int i = 0; playing && i < A_TICK; i++) {
        if (played == kept_count) {
            playing = 0;
            say("{\"replayed\":%d}", played);
            break;
        }
        (void)!send(out, kept[played].frame, kept[played].length, 0);
        played++;
    }
}
