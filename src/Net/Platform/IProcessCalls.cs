using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform;

/// <summary>Operations on this process, and the creation of child processes.</summary>
public interface IProcessCalls
{
    /// <summary>Whether the parent is known to be process 1, which in a container forwards its signals to this process.</summary>
    bool IsChildOfInit { get; }

    /// <summary>
    /// Prepares this process. Must be called first, before any file is opened or signal is handled. In Linux's process 1, it runs the
    /// command line in a child instead, and does not return.
    /// </summary>
    void Initialize();

    /// <summary>Returns false if standard output is known to be a pipe that its reader has closed, as <c>head</c> does.</summary>
    bool IsOutputRead();

    /// <summary>Returns whether a file descriptor is known to be the socket with this inode number.</summary>
    bool IsSocket(int descriptor, string inode);

    /// <summary>Restores the default action of a signal that the parent process ignored, where that is possible.</summary>
    void StopIgnoring(PosixSignal signal);

    /// <summary>
    /// Returns the physical pages of an unused array to the OS, where that is possible. The array then reads as zeros or its old contents.
    /// The GC would free it only in a full collection, which an idle process may never run, and would then retain the memory.
    /// </summary>
    void ReleasePages(byte[] array);

    /// <summary>
    /// Announces that the calling thread is about to use hundreds of kilobytes of the C library's heap, as a compressor does. Once freed,
    /// that memory stays available to the thread until <see cref="TrimNativeHeap"/>.
    /// </summary>
    void PrepareNativeHeap();

    /// <summary>Returns the free pages of the C library's heap, which zlib and OpenSSL use, to the OS.</summary>
    void TrimNativeHeap();

    /// <summary>Starts a program without a shell. Returns null and an error message if it cannot be started.</summary>
    SpawnedProcess? Start(ProcessLaunch launch, out string failure);

    /// <param name="failure">The reason why the result is null; null if the platform has no watchdogs.</param>
    IWatchdog? TryCreateWatchdog(out string? failure);

    /// <summary>
    /// Runs a program in place of this process, and hands it a file that no other user can read. Where a process cannot be replaced, the
    /// program runs as a child.
    /// </summary>
    /// <param name="command">Returns the program and its arguments, given the path of the file.</param>
    /// <returns>The exit code of the child.</returns>
    /// <exception cref="FileNotFoundException">The program does not exist.</exception>
    /// <exception cref="IOException">The program cannot be started.</exception>
    Task<int> ExecAsync(Func<string, string[]> command, byte[] fileContent);
}

/// <summary>A timer that kills this process, and with it every <see cref="IProcessGroup"/>, unless it is reset in time.</summary>
public interface IWatchdog : IDisposable
{
    /// <param name="timeout">Zero disarms the timer.</param>
    void Reset(TimeSpan timeout);
}
