// SPDX-License-Identifier: Apache-2.0
//
// Stands between a broker and the C library (LD_PRELOAD) and does to its disk and clock what a page of numbers says, which the
// chaos tool changes while the broker runs:
//
//   0  milliseconds that its clock is ahead of the machine's; negative: behind
//   1  not 0: writes and syncs wait until this is 0 again; 2: reads too
//   2  microseconds that each write and sync takes longer
//   3  error number that each sync fails with, without syncing anything
//   4  of a million reads, how many give one wrong bit
//   5  not 0: syncs fail, or have failed since the last loss of power, so writes are noted in CHAOS_LOST
//   6  error number that each read fails with
//
// After a failed sync a system shows what it should have written, takes it for written, and writes nothing at the next sync. Ours has not
// failed, and will write it. So the notes have what was on the disk before, and the tool puts that back when the power is cut: for each page that
// was written while syncs failed, and not since.
//
// Only files below CHAOS_DATA are harmed. Whether a file is one of them is asked when there is something to do to it, so a broker that
// is left alone pays for one comparison. What is written through mapped memory is not seen.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { CLOCK_MILLIS, STALLED, SLOW_MICROS, SYNC_ERROR, WRONG_READS_PER_MILLION, NOTING, READ_ERROR, NUMBERS };

enum { PAGE_BYTES = 4096 };

static const volatile int64_t sound[NUMBERS];
static const volatile int64_t *numbers = sound;
static char data[4096];
static size_t data_length;
static int notes = -1;

// Files that are in the notes, by inode; those that find no place are written as if nothing had happened to them.
enum { LOST_FILES_MAX = 4096 };
static volatile int64_t lost[LOST_FILES_MAX];
static volatile int lost_files;

static int is_lost(int64_t inode) {
  for (int i = 0; i < lost_files && i < LOST_FILES_MAX; i++) {
    if (lost[i] == inode) return 1;
  }
  return 0;
}

static void lose(int64_t inode) {
  if (is_lost(inode)) return;
  int place = __sync_fetch_and_add(&lost_files, 1);
  if (place < LOST_FILES_MAX) lost[place] = inode;
}

// Earlier processes may have left notes.
static void open_notes(const char *path) {
  notes = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  int64_t head[4];
  for (off_t at = 0; pread(notes, head, sizeof head, at) == sizeof head; at += sizeof head + (head[3] > 0 ? head[3] : 0)) lose(head[0]);
}

__attribute__((constructor)) static void begin(void) {
  const char *page = getenv("CHAOS_PAGE");
  const char *directory = getenv("CHAOS_DATA");
  if (!page || !directory || strlen(directory) >= sizeof data) return;
  int file = open(page, O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  void *mapped = mmap(NULL, NUMBERS * sizeof(int64_t), PROT_READ, MAP_SHARED, file, 0);
  close(file);
  if (mapped == MAP_FAILED) return;
  strcpy(data, directory);
  data_length = strlen(directory);
  const char *lost_path = getenv("CHAOS_LOST");
  if (lost_path) open_notes(lost_path);
  numbers = mapped;
}

// The function that this one stands before.
#define NEXT(name) \
  ({ \
    static __typeof__(&name) next; \
    if (!next) next = (__typeof__(&name))dlsym(RTLD_NEXT, #name); \
    next; \
  })

// The file's name below the data directory, empty if it is not there.
static const char *name_of(int file, char path[static 4096]) {
  char link[64];
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  ssize_t length = readlink(link, path, 4095);
  path[length < 0 ? 0 : length] = 0;
  int is_data = length > (ssize_t)data_length && !memcmp(path, data, data_length) && path[data_length] == '/';
  return is_data ? path + data_length + 1 : "";
}

static int is_data(int file) {
  char path[4096];
  return *name_of(file, path);
}

static void pause_micros(int64_t micros) {
  struct timespec time = {micros / 1000000, micros % 1000000 * 1000};
  nanosleep(&time, NULL);
}

// Before each write and sync.
static void delay(int file) {
  if ((numbers[STALLED] || numbers[SLOW_MICROS]) && is_data(file)) {
    int error = errno;
    while (numbers[STALLED]) pause_micros(5000);
    if (numbers[SLOW_MICROS]) pause_micros(numbers[SLOW_MICROS]);
    errno = error;
  }
}

// Before each read.
static void hang(int file) {
  if (numbers[STALLED] == 2 && is_data(file)) {
    int error = errno;
    while (numbers[STALLED] == 2) pause_micros(5000);
    errno = error;
  }
}

static int read_fails(int file) {
  int error = (int)numbers[READ_ERROR];
  if (!error || !is_data(file)) return 0;
  errno = error;
  return 1;
}

static uint64_t draw(void) {
  static __thread uint64_t state;
  if (!state) state = (uintptr_t)&state ^ 0x9E3779B97F4A7C15u;
  state ^= state << 13;
  state ^= state >> 7;
  state ^= state << 17;
  return state;
}

// After each read.
static void damage(int file, unsigned char *bytes, ssize_t length) {
  int64_t wrong = numbers[WRONG_READS_PER_MILLION];
  if (wrong && length > 0 && (int64_t)(draw() % 1000000) < wrong && is_data(file)) {
    bytes[draw() % (uint64_t)length] ^= 1 << draw() % 8;
  }
}

// What a file has from a place on; through another opening, as this one may be for writing only.
static int64_t content(int file, char *bytes, int64_t length, int64_t from) {
  char link[64];
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  int again = open(link, O_RDONLY | O_CLOEXEC);
  if (again < 0) return 0;
  ssize_t count = NEXT(pread)(again, bytes, (size_t)length, from);
  close(again);
  return count < 0 ? 0 : count;
}

// Before each write; at -1 where the file stands. A note: inode, first byte and length of the pages that are written, and how many bytes follow:
// what was there, or -1 once syncs work again. The lock file is left out: to close it a second time would give the lock away.
static void note(int file, int64_t at, size_t length) {
  struct stat status;
  if (!numbers[NOTING] || notes < 0 || !length || fstat(file, &status) || !S_ISREG(status.st_mode)) return;
  if (!numbers[SYNC_ERROR] && !is_lost((int64_t)status.st_ino)) return;
  char path[4096];
  const char *name = name_of(file, path);
  if (!*name || !strcmp(name, "almadia.lock")) return;
  if (at < 0) at = fcntl(file, F_GETFL) & O_APPEND ? status.st_size : lseek(file, 0, SEEK_CUR);
  int64_t first = at / PAGE_BYTES * PAGE_BYTES;
  int64_t end = (at + (int64_t)length + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
  int64_t head[] = {(int64_t)status.st_ino, first, end - first, -1};
  char *before = numbers[SYNC_ERROR] ? malloc((size_t)(end - first)) : NULL;
  if (before) {
    head[3] = content(file, before, end - first, first);
    lose(head[0]);
  }
  struct iovec parts[] = {{head, sizeof head}, {before, before ? (size_t)head[3] : 0}};
  if (NEXT(writev)(notes, parts, 2) < 0) abort();
  free(before);
}

ssize_t write(int file, const void *bytes, size_t length) {
  delay(file);
  note(file, -1, length);
  return NEXT(write)(file, bytes, length);
}

ssize_t writev(int file, const struct iovec *parts, int count) {
  delay(file);
  size_t length = 0;
  for (int i = 0; i < count; i++) length += parts[i].iov_len;
  note(file, -1, length);
  return NEXT(writev)(file, parts, count);
}

ssize_t pwrite(int file, const void *bytes, size_t length, off_t at) {
  delay(file);
  note(file, at, length);
  return NEXT(pwrite)(file, bytes, length, at);
}

ssize_t pwrite64(int file, const void *bytes, size_t length, off64_t at) {
  delay(file);
  note(file, at, length);
  return NEXT(pwrite64)(file, bytes, length, at);
}

#define SYNC(name) \
  int name(int file) { \
    delay(file); \
    int error = (int)numbers[SYNC_ERROR]; \
    if (error && is_data(file)) { \
      errno = error; \
      return -1; \
    } \
    return NEXT(name)(file); \
  }
SYNC(fsync)
SYNC(fdatasync)

ssize_t read(int file, void *bytes, size_t length) {
  hang(file);
  if (read_fails(file)) return -1;
  ssize_t count = NEXT(read)(file, bytes, length);
  damage(file, bytes, count);
  return count;
}

ssize_t pread(int file, void *bytes, size_t length, off_t at) {
  hang(file);
  if (read_fails(file)) return -1;
  ssize_t count = NEXT(pread)(file, bytes, length, at);
  damage(file, bytes, count);
  return count;
}

ssize_t pread64(int file, void *bytes, size_t length, off64_t at) {
  hang(file);
  if (read_fails(file)) return -1;
  ssize_t count = NEXT(pread64)(file, bytes, length, at);
  damage(file, bytes, count);
  return count;
}

// The clock of the day only: the other one never jumps, by its contract.
int clock_gettime(clockid_t clock, struct timespec *time) {
  int result = NEXT(clock_gettime)(clock, time);
  int64_t millis = numbers[CLOCK_MILLIS];
  if (millis && !result && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
    int64_t nanos = time->tv_nsec + millis % 1000 * 1000000;
    time->tv_sec += millis / 1000 + (nanos < 0 ? -1 : nanos / 1000000000);
    time->tv_nsec = nanos < 0 ? nanos + 1000000000 : nanos % 1000000000;
  }
  return result;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
  int result = NEXT(gettimeofday)(time, zone);
  if (numbers[CLOCK_MILLIS] && !result) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    time->tv_sec = now.tv_sec;
    time->tv_usec = now.tv_nsec / 1000;
  }
  return result;
}

time_t time(time_t *result) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (result) *result = now.tv_sec;
  return now.tv_sec;
}

// A wait until a time of day was asked for by the wrong clock, and the system waits by the right one. Waits by the other clock look the same
// but for the time: that one began when the machine did, not in 1970.
static const struct timespec *true_time(const struct timespec *until, struct timespec *corrected) {
  int64_t millis = numbers[CLOCK_MILLIS];
  if (!millis || until->tv_sec < 1000000000) return until;
  *corrected = *until;
  corrected->tv_sec -= millis / 1000;
  return corrected;
}

int pthread_cond_timedwait(
    pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex, const struct timespec *restrict until) {
  static __typeof__(&pthread_cond_timedwait) next;
#if defined(__GLIBC__) && defined(__x86_64__)
  // There are two of them, and the old one has another idea of a condition.
  if (!next) next = (__typeof__(next))dlvsym(RTLD_NEXT, "pthread_cond_timedwait", "GLIBC_2.3.2");
#endif
  if (!next) next = (__typeof__(next))dlsym(RTLD_NEXT, "pthread_cond_timedwait");
  struct timespec corrected;
  return next(condition, mutex, true_time(until, &corrected));
}

int sem_timedwait(sem_t *restrict semaphore, const struct timespec *restrict until) {
  struct timespec corrected;
  return NEXT(sem_timedwait)(semaphore, true_time(until, &corrected));
}
