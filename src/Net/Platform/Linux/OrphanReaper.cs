using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Reaps the orphans that process 1 of a container adopts. The children that it started are left to their owners.</summary>
/// <remarks>Must not use <see cref="LinuxProcess"/>, whose initializer would copy the environment before secrets are removed.</remarks>
internal static partial class OrphanReaper
{
    private const int WaitForAny = 0;
    private const int WaitNoHang = 1;
    private const int WaitExited = 4;
    private const int WaitNoReap = 0x1000000;
    private const int SignalInfoBytes = 128;
    private const string ProcessDirectory = "/proc";

    private static readonly TimeSpan s_orphanInterval = TimeSpan.FromSeconds(1);

    /// <summary>The IDs of the children that this process has started and not yet reaped. The values are unused.</summary>
    private static readonly ConcurrentDictionary<int, bool> s_owned = new();

    /// <summary>The number of children that may exist, but are not in <see cref="s_owned"/> yet.</summary>
    private static int s_spawning;

    /// <summary>Call once, before the first child is started.</summary>
    public static void Start()
    {
        // Must precede the first registration of any signal.
        ProcessSignals.ExpectEnd();
        // On a terminal, the runtime handles SIGCHLD, and in process 1 it then reaps every child and discards the exit codes. While a
        // registration exists, the runtime does not install that handler again, so it can be removed permanently.
        _ = GCHandle.Alloc(PosixSignalRegistration.Create(PosixSignal.SIGCHLD, static _ => { }));
        SignalActions.RestoreDefault(SignalNumber.ChildExited);
        new Thread(PollOrphans) { IsBackground = true, Name = "orphan reaper" }.Start();
    }

    /// <summary>Starts a child that the caller reaps itself, and then passes to <see cref="Release"/>.</summary>
    /// <param name="spawn">Returns the child's ID, or 0 on failure.</param>
    public static int SpawnOwned(Func<int> spawn)
    {
        Interlocked.Increment(ref s_spawning);
        try
        {
            int pid = spawn();
            if (pid != 0) s_owned[pid] = true;
            return pid;
        }
        finally
        {
            Interlocked.Decrement(ref s_spawning);
        }
    }

    public static void Release(int pid) => s_owned.TryRemove(pid, out _);

    /// <summary>Polls, because <c>waitid</c> does not block while there are no children, or while an owned child is a zombie.</summary>
    private static void PollOrphans()
    {
        while (true)
        {
            Thread.Sleep(s_orphanInterval);
            int zombie = PeekZombie();
            while (zombie != 0 && TryReapOrphan(zombie)) zombie = PeekZombie();
            if (zombie != 0) ReapListedOrphans();
        }
    }

    /// <summary>An owned child is a zombie until its output is closed, and hides other zombies from <see cref="PeekZombie"/>.</summary>
    private static void ReapListedOrphans()
    {
        try
        {
            foreach (string path in Directory.EnumerateDirectories(ProcessDirectory))
            {
                if (int.TryParse(Path.GetFileName(path), out int pid)) TryReapOrphan(pid);
            }
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // Without /proc, the orphans are reaped after the owned child.
        }
    }

    /// <summary>The order of the conditions matters: once no spawn is in flight, every child that existed before is registered.</summary>
    private static bool TryReapOrphan(int pid) =>
        Volatile.Read(ref s_spawning) == 0 && !s_owned.ContainsKey(pid) && WaitPid(pid, out _, WaitNoHang) == pid;

    /// <summary>Returns the ID of a child that has exited, without reaping it, or 0.</summary>
    private static unsafe int PeekZombie()
    {
        // siginfo_t: the process ID is the fifth integer, and stays 0 when there is nothing to report.
        int* information = stackalloc int[SignalInfoBytes / sizeof(int)];
        information[4] = 0;
        return WaitId(WaitForAny, 0, information, WaitExited | WaitNoHang | WaitNoReap) == 0 ? information[4] : 0;
    }

    [LibraryImport("libc", EntryPoint = "waitid")]
    private static unsafe partial int WaitId(int kind, int pid, int* information, int options);

    [LibraryImport("libc", EntryPoint = "waitpid")]
    private static partial int WaitPid(int pid, out int status, int options);
}
