/*
 * An LD_PRELOAD library that makes file system calls fail. SystemCallFaults.cs compiles and controls it.
 *
 * While the file $FAULT_RULE exists, it holds one line: CALL MODE ERRNO PATTERN. The rule applies to the paths that match the shell
 * pattern, and each injected fault appends its path to $FAULT_HITS. See FaultyCall and FaultMode for the words.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(function) ((__typeof__(&function))dlsym(RTLD_NEXT, #function))

enum outcome { PASS, FAIL, SHORTEN };

struct rule {
    char call[32];
    char mode[32];
    int error;
    char pattern[PATH_MAX];
};

/* The library's own files are opened with raw system calls, which no rule affects. */
static int read_rule(struct rule *rule)
{
    char line[PATH_MAX + 128];
    int file = syscall(SYS_openat, AT_FDCWD, getenv("FAULT_RULE"), O_RDONLY | O_CLOEXEC);
    if (file < 0) return 0;
    ssize_t length = read(file, line, sizeof line - 1);
    close(file);
    if (length <= 0) return 0;
    line[length] = '\0';
    return sscanf(line, "%31s %31s %d %4095[^\n]", rule->call, rule->mode, &rule->error, rule->pattern) == 4;
}

static void record_hit(const char *path)
{
    int file = syscall(SYS_openat, AT_FDCWD, getenv("FAULT_HITS"), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    dprintf(file, "%s\n", path);
    close(file);
}

/* Sets errno if the outcome is FAIL. */
static enum outcome apply(const struct rule *rule, const char *path)
{
    static __thread int is_torn;
    if (fnmatch(rule->pattern, path, 0) != 0) return PASS;
    /* Only one thread can delete the rule. */
    if (strcmp(rule->mode, "Once") == 0 && unlink(getenv("FAULT_RULE")) != 0) return PASS;
    record_hit(path);
    if (strcmp(rule->mode, "Short") == 0) return SHORTEN;
    if (strcmp(rule->mode, "Torn") == 0) {
        is_torn = !is_torn;
        if (is_torn) return SHORTEN;
    }
    errno = rule->error;
    return FAIL;
}

static enum outcome check_path(const char *call, const char *path)
{
    struct rule rule;
    return read_rule(&rule) && strcmp(rule.call, call) == 0 ? apply(&rule, path) : PASS;
}

static enum outcome check_file(const char *call, int file)
{
    struct rule rule;
    char link[64];
    char path[PATH_MAX];
    if (!read_rule(&rule) || strcmp(rule.call, call) != 0) return PASS;
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (length < 0) return PASS;
    path[length] = '\0';
    return apply(&rule, path);
}

static enum outcome check_flush(int file)
{
    struct stat status;
    return check_file(fstat(file, &status) == 0 && S_ISDIR(status.st_mode) ? "FlushDirectory" : "Flush", file);
}

static size_t half_of(size_t length)
{
    return (length + 1) / 2;
}

/* .NET resolves an import from "libc" in that library alone, which would bypass these functions. The global scope includes them. */
void *dlopen(const char *name, int flags)
{
    return REAL(dlopen)(name != NULL && strcmp(name, "libc.so.6") == 0 ? NULL : name, flags);
}

ssize_t pwrite64(int file, const void *bytes, size_t length, off64_t position)
{
    enum outcome outcome = check_file("Write", file);
    return outcome == FAIL ? -1 : REAL(pwrite64)(file, bytes, outcome == SHORTEN ? half_of(length) : length, position);
}

ssize_t pwritev64(int file, const struct iovec *buffers, int count, off64_t position)
{
    enum outcome outcome = check_file("Write", file);
    if (outcome == SHORTEN) return REAL(pwrite64)(file, buffers[0].iov_base, half_of(buffers[0].iov_len), position);
    return outcome == FAIL ? -1 : REAL(pwritev64)(file, buffers, count, position);
}

ssize_t pread64(int file, void *bytes, size_t length, off64_t position)
{
    enum outcome outcome = check_file("Read", file);
    return outcome == FAIL ? -1 : REAL(pread64)(file, bytes, outcome == SHORTEN ? half_of(length) : length, position);
}

ssize_t preadv2(int file, const struct iovec *buffers, int count, off_t position, int flags)
{
    enum outcome outcome = check_file("Read", file);
    if (outcome == SHORTEN) return REAL(pread64)(file, buffers[0].iov_base, half_of(buffers[0].iov_len), position);
    return outcome == FAIL ? -1 : REAL(preadv2)(file, buffers, count, position, flags);
}

ssize_t sendfile64(int socket, int file, off64_t *position, size_t length)
{
    enum outcome outcome = check_file("Read", file);
    return outcome == FAIL ? -1 : REAL(sendfile64)(socket, file, position, outcome == SHORTEN ? half_of(length) : length);
}

int fsync(int file)
{
    return check_flush(file) == FAIL ? -1 : REAL(fsync)(file);
}

int fdatasync(int file)
{
    return check_flush(file) == FAIL ? -1 : REAL(fdatasync)(file);
}

/* Only a call that waits for the writes reports their errors. */
int sync_file_range(int file, off64_t position, off64_t length, unsigned int flags)
{
    if ((flags & SYNC_FILE_RANGE_WAIT_AFTER) != 0 && check_file("WriteBack", file) == FAIL) return -1;
    return REAL(sync_file_range)(file, position, length, flags);
}

int rename(const char *from, const char *to)
{
    return check_path("Rename", to) == FAIL ? -1 : REAL(rename)(from, to);
}

int open64(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    mode_t mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    return check_path("Open", path) == FAIL ? -1 : REAL(open64)(path, flags, mode);
}
