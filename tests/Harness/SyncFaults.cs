using System.Diagnostics;

namespace Consul.Fast.Tests.Harness;

/// <summary>
/// Makes <c>fsync</c> and <c>fdatasync</c> fail with EIO in processes that are started with <see cref="Environment"/>.
/// A write-only file also loses its content, as it does when the kernel drops the pages of a failed write-back.
/// Syncs can also be delayed, to imitate a slow disk.
/// </summary>
internal sealed class SyncFaults
{
    /// <summary>Matches the state and metadata files of Raft snapshots.</summary>
    public const string SnapshotFiles = "*/raft/snapshots/*[!/]";

    private const string Source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <errno.h>
        #include <fcntl.h>
        #include <fnmatch.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <string.h>
        #include <sys/stat.h>
        #include <sys/syscall.h>
        #include <unistd.h>

        /* The portable platform detects a failure by errno alone. */
        static int sync_cleanly(int fd, long call) {
            errno = 0;
            return syscall(call, fd);
        }

        static int sync_or_fail(int fd, long call) {
            char link[64], pattern[1024] = "", path[4096] = "";
            struct stat status;
            char delay[16] = "";
            if (readlink(getenv("SYNC_FAULT_DELAY"), delay, sizeof delay - 1) > 0) usleep(1000 * atoi(delay));
            snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
            if (readlink(getenv("SYNC_FAULT_PATTERN"), pattern, sizeof pattern - 1) < 0
                || readlink(link, path, sizeof path - 2) < 0 || fstat(fd, &status) != 0) return sync_cleanly(fd, call);
            if (S_ISDIR(status.st_mode)) strcat(path, "/");
            if (fnmatch(pattern, path, 0) != 0) return sync_cleanly(fd, call);
            if ((fcntl(fd, F_GETFL) & O_ACCMODE) == O_WRONLY && (ftruncate(fd, 0) != 0 || ftruncate(fd, status.st_size) != 0)) abort();
            int log = open(getenv("SYNC_FAULT_LOG"), O_WRONLY | O_APPEND | O_CLOEXEC);
            if (log >= 0) {
                dprintf(log, "%s\n", path);
                close(log);
            }
            errno = EIO;
            return -1;
        }

        int fsync(int fd) { return sync_or_fail(fd, SYS_fsync); }

        int fdatasync(int fd) { return sync_or_fail(fd, SYS_fdatasync); }

        /* A JIT-compiled build looks its imports up in the C library itself, which would bypass the two functions above. */
        void *dlopen(const char *name, int flags) {
            void *(*next)(const char *, int) = dlsym(RTLD_NEXT, "dlopen");
            return next(name && strcmp(name, "libc.so.6") == 0 ? NULL : name, flags);
        }
        """;

    private static readonly string? s_compiler = (
        from name in (string[])["cc", "clang", "gcc"]
        from folder in (System.Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        select Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    private static readonly Lazy<string> s_library = new(static () => Compile(Source));

    /// <summary>A symbolic link whose target is the pattern: it appears atomically, and reading it needs no file descriptor.</summary>
    private readonly string _patternLink;
    private readonly string _delayLink;
    private readonly string _log;

    public SyncFaults()
    {
        string folder = Leftovers.NewFolder("sync-faults");
        _patternLink = Path.Combine(folder, "pattern");
        _delayLink = Path.Combine(folder, "delay");
        _log = Path.Combine(folder, "failures");
        File.WriteAllText(_log, "");
    }

    /// <summary>Why sync faults cannot be injected on this machine, or null.</summary>
    public static string? Missing => s_compiler is null ? "Injecting fsync errors needs a C compiler" : null;

    public Dictionary<string, string> Environment => new()
    {
        ["LD_PRELOAD"] = s_library.Value,
        ["SYNC_FAULT_PATTERN"] = _patternLink,
        ["SYNC_FAULT_DELAY"] = _delayLink,
        ["SYNC_FAULT_LOG"] = _log,
    };

    /// <summary>The number of syncs that have failed so far.</summary>
    public int Failures => File.ReadAllLines(_log).Length;

    /// <param name="pattern">A shell pattern for the paths whose syncs fail. A directory's path ends with a slash.</param>
    public void Fail(string pattern)
    {
        Heal();
        File.CreateSymbolicLink(_patternLink, pattern);
    }

    /// <summary>Makes every later sync take this much longer.</summary>
    public void Delay(int milliseconds)
    {
        File.Delete(_delayLink);
        File.CreateSymbolicLink(_delayLink, $"{milliseconds}");
    }

    public void Heal() => File.Delete(_patternLink);

    /// <summary>Compiles a library for <c>LD_PRELOAD</c>, and returns its path.</summary>
    public static string Compile(string source)
    {
        string library = Path.Combine(Leftovers.NewFolder("sync-faults"), "libsyncfaults.so");
        string[] arguments = ["-shared", "-fPIC", "-o", library, "-xc", "-", "-ldl"];
        using Process compiler = Process.Start(new ProcessStartInfo(s_compiler ?? throw new InvalidOperationException(Missing), arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
        })!;
        compiler.StandardInput.Write(source);
        compiler.StandardInput.Close();
        string errors = compiler.StandardError.ReadToEnd();
        compiler.WaitForExit();
        return compiler.ExitCode == 0 ? library : throw new InvalidOperationException($"{s_compiler} failed: {errors}");
    }
}
