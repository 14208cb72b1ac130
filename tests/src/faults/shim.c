/* Loaded into a node by the testkit (LD_PRELOAD): makes the disk slow, hang, fail or fill up, look-ups slow, and the
 * wall clock wrong, as the control file says. The testkit writes the orders; this writes how
 * often each fault really happened behind them. The product itself knows nothing of it.
 *
 * It also notes what stood in a file before each write, and how far each sync reached: so the testkit
 * can take back what no sync has reached, as a power cut does.
 *
 * Only regular files are touched, never standard output or error. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

struct control {
    volatile int64_t sync_delay_us; /* below zero, a sync waits until that changes */
    volatile int64_t sync_errno;
    volatile int64_t write_errno;
    volatile int64_t clock_offset_ms;
    volatile int64_t lookup_delay_us;
    volatile int64_t slept_s;
    volatile int64_t syncs_delayed;
    volatile int64_t syncs_failed;
    volatile int64_t writes_failed;
    volatile int64_t clocks_shifted;
    volatile int64_t lookups_delayed;
    volatile int64_t writes; /* noted so far, over all lives of the node */
};

/* The head of a note, in the order in which the testkit reads it. */
struct note {
    int64_t write;  /* its number; of a sync, the last one that it reached */
    int64_t device; /* these two are the file, whatever it is called */
    int64_t inode;
    int64_t length; /* the file's before the write; of a sync -1 */
    int64_t at;     /* where the bytes stood that follow the head */
    int64_t count;  /* how many */
};

static struct control nothing;
static struct control *control = &nothing;
static int notes = -1;

__attribute__((constructor)) static void open_control(void) {
    const char *path = getenv("AUREOLE_FAULTS_FILE");
    int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
    if (fd < 0) return;
    void *map = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    if (map == MAP_FAILED) return;
    control = map;
    path = getenv("AUREOLE_NOTES_FILE");
    if (path) notes = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
}

#define COUNT(field) __atomic_add_fetch(&control->field, 1, __ATOMIC_RELAXED)
#define REAL(type, name)                                      \
    static type real;                                         \
    if (!real) real = (type)dlsym(RTLD_NEXT, name)

static int regular(int fd) {
    struct stat about;
    return fd > 2 && fstat(fd, &about) == 0 && S_ISREG(about.st_mode);
}

/* Whether a write is refused; errno is set then. */
static int refused(int fd) {
    int64_t number = control->write_errno;
    if (!number || !regular(fd)) return 0;
    COUNT(writes_failed);
    errno = (int)number;
    return 1;
}

/* Whether a power cut would leave anything of a file: one without a name is gone anyway. */
static int lasts(int fd, struct stat *about) {
    return notes >= 0 && fd > 2 && fstat(fd, about) == 0 && S_ISREG(about->st_mode) &&
           about->st_nlink > 0;
}

/* One call, so that notes of several threads do not mix. */
static void put(struct note *note, char *bytes) {
    struct iovec parts[2];
    parts[0].iov_base = note;
    parts[0].iov_len = sizeof *note;
    parts[1].iov_base = bytes;
    parts[1].iov_len = (size_t)note->count;
    if (writev(notes, parts, 2) < 0) notes = -1;
}

/* Reads what stands in a file, also through a descriptor that is for writing only. */
static int64_t read_back(int fd, char *bytes, int64_t count, int64_t at) {
    ssize_t got = pread(fd, bytes, (size_t)count, at);
    if (got < 0 && errno == EBADF) {
        char path[64];
        snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
        int again = open(path, O_RDONLY | O_CLOEXEC);
        if (again < 0) return 0;
        got = pread(again, bytes, (size_t)count, at);
        close(again);
    }
    return got < 0 ? 0 : got;
}

/* Notes what the next bytes of a file were, from a place on or from where it is written next. */
static void remember(int fd, int64_t at, int64_t count) {
    struct stat about;
    if (!lasts(fd, &about)) return;
    if (at < 0) at = lseek(fd, 0, SEEK_CUR);
    if (at < 0) return;
    int64_t there = about.st_size - at;
    int64_t old = there < count ? there : count;
    char *bytes = old > 0 ? malloc((size_t)old) : NULL;
    struct note note;
    note.write = COUNT(writes);
    note.device = (int64_t)about.st_dev;
    note.inode = (int64_t)about.st_ino;
    note.length = about.st_size;
    note.at = at;
    note.count = bytes ? read_back(fd, bytes, old, at) : 0;
    put(&note, bytes);
    free(bytes);
}

/* Notes that everything up to a write is on disk, as far as it is this file's. */
static void reached(int fd, int64_t write) {
    struct stat about;
    if (!lasts(fd, &about)) return;
    struct note note;
    note.write = write;
    note.device = (int64_t)about.st_dev;
    note.inode = (int64_t)about.st_ino;
    note.length = -1;
    note.at = 0;
    note.count = 0;
    put(&note, NULL);
}

typedef int (*sync_fn)(int);

static int synced(int fd, sync_fn real) {
    int64_t delay = control->sync_delay_us;
    if (delay > 0) {
        struct timespec wait = {delay / 1000000, (delay % 1000000) * 1000};
        COUNT(syncs_delayed);
        nanosleep(&wait, NULL);
    }
    if (delay < 0) COUNT(syncs_delayed);
    while (control->sync_delay_us < 0) usleep(20000);
    int64_t number = control->sync_errno;
    if (number) {
        COUNT(syncs_failed);
        errno = (int)number;
        return -1;
    }
    int64_t write = control->writes;
    int result = real(fd);
    if (result == 0) reached(fd, write);
    return result;
}

int fsync(int fd) {
    REAL(sync_fn, "fsync");
    return synced(fd, real);
}

int fdatasync(int fd) {
    REAL(sync_fn, "fdatasync");
    return synced(fd, real);
}

typedef ssize_t (*write_fn)(int, const void *, size_t);

ssize_t write(int fd, const void *bytes, size_t count) {
    REAL(write_fn, "write");
    if (refused(fd)) return -1;
    remember(fd, -1, (int64_t)count);
    return real(fd, bytes, count);
}

typedef ssize_t (*pwrite_fn)(int, const void *, size_t, off_t);

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) {
    REAL(pwrite_fn, "pwrite");
    if (refused(fd)) return -1;
    remember(fd, at, (int64_t)count);
    return real(fd, bytes, count, at);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
    REAL(pwrite_fn, "pwrite64");
    if (refused(fd)) return -1;
    remember(fd, at, (int64_t)count);
    return real(fd, bytes, count, at);
}

typedef int (*truncate_fn)(int, off_t);

/* Only growth needs room. */
static int grows(int fd, int64_t size) {
    struct stat about;
    return control->write_errno && fstat(fd, &about) == 0 && size > about.st_size;
}

int ftruncate(int fd, off_t size) {
    REAL(truncate_fn, "ftruncate");
    if (grows(fd, size) && refused(fd)) return -1;
    remember(fd, size, INT64_MAX);
    return real(fd, size);
}

int ftruncate64(int fd, off64_t size) {
    REAL(truncate_fn, "ftruncate64");
    if (grows(fd, size) && refused(fd)) return -1;
    remember(fd, size, INT64_MAX);
    return real(fd, size);
}

typedef int (*clock_fn)(clockid_t, struct timespec *);

int clock_gettime(clockid_t clock, struct timespec *now) {
    REAL(clock_fn, "clock_gettime");
    int result = real(clock, now);
    int64_t offset = control->clock_offset_ms;
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_BOOTTIME)) now->tv_sec += control->slept_s;
    if (result == 0 && offset && clock == CLOCK_REALTIME) {
        COUNT(clocks_shifted);
        int64_t nanos = now->tv_nsec + (offset % 1000) * 1000000;
        now->tv_sec += offset / 1000;
        if (nanos < 0) { nanos += 1000000000; now->tv_sec -= 1; }
        if (nanos >= 1000000000) { nanos -= 1000000000; now->tv_sec += 1; }
        now->tv_nsec = nanos;
    }
    return result;
}

typedef int (*lookup_fn)(const char *, const char *, const struct addrinfo *, struct addrinfo **);

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **found) {
    REAL(lookup_fn, "getaddrinfo");
    int64_t delay = control->lookup_delay_us;
    if (delay > 0) {
        COUNT(lookups_delayed);
        usleep((useconds_t)delay);
    }
    return real(host, service, hints, found);
}
