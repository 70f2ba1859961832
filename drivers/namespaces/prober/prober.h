/*
 * The measuring tool that runs on clients and nodes in a namespace lab. It is one process with one epoll loop and a
 * tick every millisecond. It prints its results on stdout as one JSON object per line. All times are CLOCK_MONOTONIC
 * milliseconds.
 *
 *   prober.c         arguments, event loop, clock
 *   ping.c           pings each address every millisecond and reports outages
 *   connection.c     TCP echo server, and clients that keep one connection open
 *   announcements.c  reports gratuitous ARP and unsolicited neighbor advertisements
 *   multicast.c      multicast sender and receiver
 *   watcher.c        asks every 20 ms who answers for an address
 *   claim.c          acts as a conflicting host that announces an address
 *   relay.c          duplicates or delays frames
 *   recorder.c       records baton's frames and replays them
 *   ports.c          reports the switch port on which a MAC is seen
 *   neighbour.c      builds ARP and neighbor discovery frames
 */
#ifndef PROBER_H
#define PROBER_H

#include <netinet/in.h>
#include <stdint.h>
#include <sys/socket.h>

enum { ECHO_PORT = 7077, MULTICAST_PORT = 7078, MAC_LENGTH = 6 };

/* A parsed socket address, together with its original text. */
struct address {
    const char *text;
    struct sockaddr_storage socket;
    socklen_t length;
};

typedef void (*on_ready)(void *self, uint32_t events);

struct watch {
    on_ready ready;
    void *self;
};

double now_ms(void);
/*
 * Returns the datagram's kernel receive timestamp (SCM_TIMESTAMPNS) in monotonic time, or the current time if it has
 * none.
 */
double arrival_ms(struct msghdr *message);
/* Prints what failed and the errno message, and exits. */
void die(const char *what);
void watch(int fd, struct watch *watch, uint32_t events);
/* Prints one JSON line, formatted as by printf. */
void say(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Parses an IPv4 or IPv6 address, and exits if it is invalid. */
struct address parse_address(const char *text, int port);
/* Opens a non-blocking socket with receive timestamps enabled. */
int open_socket(int family, int type, int protocol);

/*
 * Opens and watches a packet socket for all frames of one protocol (ETH_P_*) on the NIC. For IPv6 it receives only
 * neighbor advertisements.
 */
void open_tap(int *fd, struct watch *watcher, const char *nic, int protocol);
/* Opens a send-only packet socket whose frames bypass the NIC's queues and netfilter hooks. */
int open_sender(const char *nic);

/*
 * These functions build an ARP or neighbor discovery frame and return its length. A NULL `from` produces an ARP probe.
 * `mac` also goes into the RFC 4861 link-layer address option.
 */
size_t arp_frame(uint8_t *frame, int op, const uint8_t *mac, const void *from, const void *about);
size_t nd_frame(uint8_t *frame, int type, const uint8_t *mac, const void *from, const void *about);
void mac_of(const char *nic, uint8_t *mac);
const void *bytes_of(const struct address *address);

void ping_add(const char *text);
void ping_tick(double now);
void ping_report(double now);

void connection_serve(void);
void connection_add(const char *text, double lasts_ms);
void connection_tick(double now);
void connection_report(double now);

void announcements_hear(const char *nic);

void multicast_send_to(const char *group, const char *nic);
void multicast_receive(const char *group, const char *nic);
void multicast_tick(double now);

void watcher_add(const char *address, const char *nic);
void watcher_tick(double now);

void claim(const char *address, const char *nic);
void claim_tick(double now);

void relay_add(const char *tap, const char *port, const char *late_ms);
void relay_tick(double now);

void ports_seek(const char *mac);
void ports_hear(const char *port);

void recorder_hear(const char *port);
void recorder_play_by(const char *nic);
void recorder_tick(void);

#endif
