using Consul.Fast.Net.Platform;

namespace Consul.Fast.Storage.Files;

/// <summary>
/// Unlinks files immediately and frees the space of large files incrementally on a dedicated thread. A disk that discards freed blocks
/// stalls other I/O for half a millisecond per megabyte, which would delay Raft log syncs. Thread safe.
/// </summary>
public sealed class GradualDeleter
{
    internal const long SmallestStep = 1 << 20;

    /// <summary>Freeing is deferred only if the free space is at least this reserve plus the deferred bytes.</summary>
    internal const long Reserve = 1L << 30;

    /// <summary>Each step frees at least 1/<c>Parts</c> of the deferred bytes, so freeing keeps up with any deletion rate.</summary>
    internal const int Parts = 256;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Queue<DeletedFile> _files = [];
    private readonly Func<string, long> _freeSpace;
    private readonly Action<GradualDeleter> _start;
    private long _held;

    /// <param name="freeSpace">Returns the free bytes on a directory's file system.</param>
    /// <param name="start">Arranges for <see cref="Step"/> to be called until it returns false.</param>
    internal GradualDeleter(Func<string, long> freeSpace, Action<GradualDeleter> start) => (_freeSpace, _start) = (freeSpace, start);

    /// <summary>The process-wide instance, so that several files are never truncated concurrently.</summary>
    public static GradualDeleter Shared { get; } = new(
        static directory => PlatformFiles.GetDrive(directory).AvailableFreeSpace,
        static deleter => new Thread(deleter.Run) { IsBackground = true, Name = "file-deleter" }.Start());

    /// <summary>Bytes that have not been freed yet.</summary>
    internal long Held
    {
        get
        {
            lock (_gate) return _held;
        }
    }

    /// <summary>Deletes a file like <see cref="File.Delete"/>. Other hard links and open readers still see the full contents.</summary>
    public void Delete(string path)
    {
        DeletedFile? file = DeletedFile.Delete(path);
        try
        {
            if (file is null || !HasSpaceToHold(Path.GetDirectoryName(Path.GetFullPath(path))!, file.Length)) return;
            bool isFirst;
            lock (_gate)
            {
                isFirst = _held == 0;
                _held += file.Length;
                _files.Enqueue(file);
            }
            file = null;
            if (isFirst) _start(this);
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>Deletes a directory recursively.</summary>
    public void DeleteDirectory(string path)
    {
        var directory = new DirectoryInfo(path);
        // Don't delete the files in a symbolic link's target.
        if (directory.LinkTarget is null)
        {
            foreach (FileInfo file in directory.GetFiles()) Delete(file.FullName);
        }
        directory.Delete(recursive: true);
    }

    /// <summary>Returns whether the directory's file system has enough free space to defer freeing the given bytes.</summary>
    internal bool HasSpaceToHold(string directory, long bytes) => _freeSpace(directory) >= Reserve + Held + bytes;

    /// <summary>Truncates the next file by one step, round-robin. Returns false when no files remain.</summary>
    internal bool Step()
    {
        DeletedFile file;
        lock (_gate) file = _files.Dequeue();
        long before = file.Length;
        long left = Shorten(file, Math.Max(SmallestStep, Held / Parts));
        if (left == 0) file.Dispose();
        lock (_gate)
        {
            if (left > 0) _files.Enqueue(file);
            _held -= before - left;
            return _held > 0;
        }
    }

    /// <returns>The remaining length in bytes.</returns>
    private static long Shorten(DeletedFile file, long bytes)
    {
        try
        {
            file.Shorten(bytes);
            return file.Length;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // Closing the file frees the rest.
            return 0;
        }
    }

    private void Run()
    {
        do Thread.Sleep(s_interval);
        while (Step());
    }
}
