/*
 * The duel's client: client ADDRESS INTERFACE
 *
 * Each round requests a page on a new connection, asks by ARP who holds the address, and prints one JSON line. The lab's
 * prober wakes every millisecond, which costs too much when many labs run at once.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { ROUND_MS = 200, TIMEOUT_MS = 500, HTTP_PORT = 80 };

struct arp_frame {
    struct ether_header header;
    struct ether_arp arp;
};

/* The kernel ignores replies to a foreign MAC, so they do not correct the client's neighbor cache. */
static const uint8_t PROBE_MAC[ETH_ALEN] = {0x02, 0xba, 0x70, 0x03, 0x00, 0x00};

static double now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

static int open_tap(const char *nic) {
    struct sockaddr_ll link = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP), .sll_ifindex = if_nametoindex(nic)};
    int tap = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK, 0);
    if (tap < 0)
        err(1, "socket");
    if (bind(tap, (struct sockaddr *)&link, sizeof link) < 0)
        err(1, "bind");
    return tap;
}

/* Sends an ARP probe (RFC 5227 section 2.1.1). */
static void ask_for_holders(int tap, struct in_addr address) {
    struct arp_frame frame = {
        .header.ether_type = htons(ETH_P_ARP),
        .arp.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, sizeof address, htons(ARPOP_REQUEST)},
    };
    memset(frame.header.ether_dhost, 0xff, ETH_ALEN);
    memcpy(frame.header.ether_shost, PROBE_MAC, ETH_ALEN);
    memcpy(frame.arp.arp_sha, PROBE_MAC, ETH_ALEN);
    memcpy(frame.arp.arp_tpa, &address, sizeof address);
    if (send(tap, &frame, sizeof frame, 0) < 0)
        err(1, "send");
}

static void print_holders(int tap) {
    struct arp_frame frame;
    const uint8_t *mac = frame.arp.arp_sha;
    const char *separator = "";
    while (recv(tap, &frame, sizeof frame, 0) == sizeof frame) {
        if (memcmp(frame.header.ether_dhost, PROBE_MAC, ETH_ALEN) != 0)
            continue;
        printf("%s\"%02x:%02x:%02x:%02x:%02x:%02x\"", separator, mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
        separator = ",";
    }
}

static int open_stream(void) {
    struct timeval timeout = {.tv_usec = TIMEOUT_MS * 1000};
    int stream = socket(AF_INET, SOCK_STREAM, 0);
    if (stream < 0)
        err(1, "socket");
    if (setsockopt(stream, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) < 0)
        err(1, "SO_SNDTIMEO");
    if (setsockopt(stream, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) < 0)
        err(1, "SO_RCVTIMEO");
    return stream;
}

static bool request_page(int stream, struct in_addr address) {
    static const char request[] = "GET / HTTP/1.0\r\n\r\n";
    struct sockaddr_in server = {.sin_family = AF_INET, .sin_port = htons(HTTP_PORT), .sin_addr = address};
    char page[512] = "";
    if (connect(stream, (struct sockaddr *)&server, sizeof server) < 0)
        return false;
    if (send(stream, request, strlen(request), MSG_NOSIGNAL) < 0)
        return false;
    if (recv(stream, page, sizeof page - 1, 0) < 0)
        return false;
    return strstr(page, " 200 ") != NULL;
}

int main(int argc, char **argv) {
    struct in_addr address;
    if (argc != 3 || inet_pton(AF_INET, argv[1], &address) != 1)
        errx(2, "usage: client ADDRESS INTERFACE");
    int tap = open_tap(argv[2]);
    do {
        double from = now_ms();
        ask_for_holders(tap, address);
        int stream = open_stream();
        bool is_answered = request_page(stream, address);
        close(stream);
        double rest_ms = from + ROUND_MS - now_ms();
        if (rest_ms > 0)
            usleep(rest_ms * 1000);
        printf("{\"from\":%.0f,\"to\":%.0f,\"isAnswered\":%s,\"holders\":[", from, now_ms(), is_answered ? "true" : "false");
        print_holders(tap);
        puts("]}");
    } while (fflush(stdout) == 0);
    return 1;
}
