// SPDX-License-Identifier: Apache-2.0
//
// A preloaded library that counts the reads of chosen bytes, and can make them unreadable. The file $SECTORS holds its table.
//
// It imitates a bad sector under Linux. A read returns the bytes before the sector, and then fails with EIO. A write of a part of
// the page fails too, because the kernel must read the rest. A write of the whole page, or a truncation, ends the fault.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>
#undef fread_unlocked

#define NEXT(name) ({ static __typeof__(&name) next; next ? next : (next = dlsym(RTLD_NEXT, #name)); })

enum { ROWS = 3, CURRENT_POSITION = -1 };

typedef volatile struct { int64_t device, inode, from, to, fails, reads; } sector;

static sector *table;

__attribute__((constructor)) static void map_table(void) {
  int file = open(getenv("SECTORS"), O_RDWR);
  table = mmap(NULL, ROWS * sizeof(sector), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (table == MAP_FAILED) abort();
  close(file);
}

static sector *sector_of(int file) {
  struct stat status;
  if (!table || !table->inode || fstat(file, &status)) return NULL;
  for (sector *row = table; row < table + ROWS; row++) {
    if (row->inode == (int64_t)status.st_ino && row->device == (int64_t)status.st_dev) return row;
  }
  return NULL;
}

static int overlaps(sector *row, int64_t at, size_t length) {
  return length && at < row->to && at + (int64_t)length > row->from;
}

// Shortens a read, or returns 0 if it fails.
static int may_read(int file, int64_t at, size_t *length) {
  sector *row = sector_of(file);
  if (row && at == CURRENT_POSITION) at = lseek(file, 0, SEEK_CUR);
  if (!row || !overlaps(row, at, *length)) return 1;
  __sync_add_and_fetch(&row->reads, 1);
  if (!row->fails) return 1;
  errno = EIO;
  // A direct read fails as a whole.
  if (at >= row->from || fcntl(file, F_GETFL) & O_DIRECT) return 0;
  *length = row->from - at;
  return 1;
}

ssize_t read(int file, void *bytes, size_t length) {
  return may_read(file, CURRENT_POSITION, &length) ? NEXT(read)(file, bytes, length) : -1;
}

ssize_t pread64(int file, void *bytes, size_t length, off64_t at) {
  return may_read(file, at, &length) ? NEXT(pread64)(file, bytes, length, at) : -1;
}

ssize_t pread(int file, void *bytes, size_t length, off_t at) { return pread64(file, bytes, length, at); }

// RocksDB reads CURRENT and its manifest so. It takes a short count before the end of the file for an error.
size_t fread_unlocked(void *bytes, size_t size, size_t count, FILE *stream) {
  size_t length = size * count;
  return size && may_read(fileno(stream), ftell(stream), &length) ? NEXT(fread_unlocked)(bytes, size, length / size, stream) : 0;
}

// Java copies files with these two.
ssize_t sendfile64(int to, int file, off64_t *at, size_t length) {
  return may_read(file, at ? *at : CURRENT_POSITION, &length) ? NEXT(sendfile64)(to, file, at, length) : -1;
}

ssize_t copy_file_range(int file, off64_t *at, int to, off64_t *to_at, size_t length, unsigned flags) {
  return may_read(file, at ? *at : CURRENT_POSITION, &length) ? NEXT(copy_file_range)(file, at, to, to_at, length, flags) : -1;
}

ssize_t pwrite64(int file, const void *bytes, size_t length, off64_t at) {
  sector *row = sector_of(file);
  if (row && row->fails && overlaps(row, at, length)) {
    if (at > row->from || at + (int64_t)length < row->to) {
      errno = EIO;
      return -1;
    }
    row->fails = 0;
  }
  return NEXT(pwrite64)(file, bytes, length, at);
}

int ftruncate64(int file, off64_t length) {
  sector *row = sector_of(file);
  if (row && length <= row->from) row->fails = 0;
  return NEXT(ftruncate64)(file, length);
}
