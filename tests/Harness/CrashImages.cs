using System.Globalization;
using System.Security.Cryptography;

namespace Consul.Fast.Tests.Harness;

/// <summary>
/// Copies a directory before each operation that changes it, in a process that is started with <see cref="Environment"/>. Each copy is
/// what a kill at that moment would leave, so one run yields the outcome of every kill.
/// </summary>
internal sealed class CrashImages(string directory)
{
    private const string Source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <errno.h>
        #include <fcntl.h>
        #include <pthread.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <string.h>
        #include <unistd.h>

        static pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;
        static int count;

        __attribute__((constructor)) static void spare_children(void) { unsetenv("LD_PRELOAD"); }

        static int enter(const char *path) {
            const char *directory = getenv("CRASH_DIRECTORY");
            char command[256];
            if (strncmp(path, directory, strlen(directory)) != 0) return 0;
            pthread_mutex_lock(&gate);
            snprintf(command, sizeof command,
                "cd \"$CRASH_IMAGES\" && cp -a --sparse=always \"$CRASH_DIRECTORY\" .next && mv .next %d", ++count);
            system(command);
            return 1;
        }

        static int enter_file(int fd) {
            char link[64], path[4096] = "";
            snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
            return readlink(link, path, sizeof path - 1) > 0 && enter(path);
        }

        #define WRAP(type, name, parameters, arguments, condition) \
            type wrap_##name parameters __asm__(#name); \
            type wrap_##name parameters { \
                type (*next) parameters = dlsym(RTLD_NEXT, #name); \
                int entered = condition; \
                type result = next arguments; \
                if (entered) pthread_mutex_unlock(&gate); \
                return result; \
            }

        WRAP(int, open64, (const char *path, int flags, int mode), (path, flags, mode), (flags & O_CREAT) && enter(path))
        WRAP(int, mkdir, (const char *path, int mode), (path, mode), enter(path))
        WRAP(int, rename, (const char *from, const char *to), (from, to), enter(to))
        WRAP(int, unlink, (const char *path), (path), enter(path))
        WRAP(int, ftruncate64, (int fd, off64_t length), (fd, length), enter_file(fd))
        WRAP(ssize_t, pwrite64, (int fd, const void *data, size_t size, off64_t at), (fd, data, size, at), enter_file(fd))
        """;

    private static readonly Lazy<string> s_library = new(static () => SyncFaults.Compile(Source));

    private readonly string _images = Leftovers.NewFolder("crash-images");

    public Dictionary<string, string> Environment => new()
    {
        ["LD_PRELOAD"] = s_library.Value,
        ["CRASH_DIRECTORY"] = directory,
        ["CRASH_IMAGES"] = _images,
    };

    /// <summary>Returns the copies in their order, without those that equal an earlier one. Call after the process has ended.</summary>
    public string[] List() =>
    [
        .. Directory.GetDirectories(_images).Where(static path => Path.GetFileName(path) != ".next")
            .OrderBy(static path => int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture))
            .DistinctBy(static path => string.Join('\n', Describe(path))),
    ];

    /// <summary>Returns a line for each file and directory below a path, with a hash of the content.</summary>
    public static string[] Describe(string root) =>
    [
        .. Directory.GetFileSystemEntries(root, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).Select(path =>
            $"{Path.GetRelativePath(root, path)} {(File.Exists(path) ? Hash(path) : "")}"),
    ];

    private static string Hash(string file) => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)));
}
