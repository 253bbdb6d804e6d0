// Baseline for the cost of waking blocking queries: parks every request that has an index, and on each write of the key that
// `bench -work=watch` watches, sends all of them the same prebuilt response. Its body is an empty list, which satisfies the other requests
// of bench. Usage: sender HOST PORT BODY_BYTES. Each request must arrive in a single read.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

enum { WATCHES_MAX = 1 << 16, BYTES_MAX = 1 << 14 };

static int watches[WATCHES_MAX], watching, version, body_bytes, answer_bytes;
static char answer[BYTES_MAX];

static void change(void) {
    answer_bytes = snprintf(answer, sizeof answer, "HTTP/1.1 200 OK\r\nX-Consul-Index: %d\r\nContent-Length: %d\r\n\r\n%*s",
                            ++version, body_bytes, body_bytes, "[]");
    if (answer_bytes >= BYTES_MAX) errx(1, "the body is too long");
}

static void reply(int client) {
    if (send(client, answer, answer_bytes, MSG_NOSIGNAL) != answer_bytes) err(1, "send");
}

static void serve(int client) {
    static char request[BYTES_MAX];
    ssize_t count = recv(client, request, sizeof request, 0);
    if (count <= 0) {
        close(client);
    } else if (request[0] == 'P' && memmem(request, count, "/first?", 7)) {
        change();
        reply(client);
        for (int i = 0; i < watching; i++) reply(watches[i]);
        watching = 0;
    } else if (memmem(request, count, "?index=", 7)) {
        if (watching == WATCHES_MAX) errx(1, "too many watches");
        watches[watching++] = client;
    } else {
        reply(client);
    }
}

static void watch(int poller, int socket) {
    if (socket < 0 || epoll_ctl(poller, EPOLL_CTL_ADD, socket, &(struct epoll_event){ EPOLLIN, { .fd = socket } })) err(1, "socket");
}

int main(int count, char **words) {
    if (count != 4) errx(1, "usage: sender HOST PORT BODY_BYTES");
    struct sockaddr_in address = { AF_INET, htons(atoi(words[2])), { inet_addr(words[1]) } };
    body_bytes = atoi(words[3]);
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){ files.rlim_max, files.rlim_max });
    int poller = epoll_create1(0), listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, SOMAXCONN)) err(1, "listen");
    watch(poller, listener);
    change();
    for (struct epoll_event events[64];;) {
        for (int i = 0, ready = epoll_wait(poller, events, 64, -1); i < ready; i++) {
            if (events[i].data.fd == listener) watch(poller, accept(listener, NULL, NULL));
            else serve(events[i].data.fd);
        }
    }
}
