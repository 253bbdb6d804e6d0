namespace Consul.Fast.Storage.Files;

/// <summary>
/// Deletes files at once, and gives the space of large ones back in steps on a thread of its own. A disk that discards what is freed
/// does nothing else meanwhile, half a millisecond for each megabyte, and the syncs of the Raft log would wait. Thread safe.
/// </summary>
public sealed class GradualDeleter
{
    internal const long SmallestStep = 1 << 20;

    /// <summary>Space is held only where this much is free, and as much again as is held.</summary>
    internal const long Reserve = 1L << 30;

    /// <summary>A step is at least this part of all that is held, so that freeing keeps up with any rate of deleting.</summary>
    internal const int Parts = 256;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Queue<DeletedFile> _files = [];
    private readonly Func<string, long> _freeSpace;
    private readonly Action<GradualDeleter> _start;
    private long _held;

    /// <param name="freeSpace">Bytes that are free on the file system of a directory.</param>
    /// <param name="start">Sees to it that <see cref="Step"/> is called until it returns false.</param>
    internal GradualDeleter(Func<string, long> freeSpace, Action<GradualDeleter> start) => (_freeSpace, _start) = (freeSpace, start);

    /// <summary>One for the process, so that the steps of several files do not add up.</summary>
    public static GradualDeleter Shared { get; } = new(
        static directory => new DriveInfo(directory).AvailableFreeSpace,
        static deleter => new Thread(deleter.Run) { IsBackground = true, Name = "file-deleter" }.Start());

    /// <summary>Bytes that are still to be given back.</summary>
    internal long Held
    {
        get
        {
            lock (_gate) return _held;
        }
    }

    /// <summary>As <see cref="File.Delete"/>. Other names and readers of the file keep all of it.</summary>
    public void Delete(string path)
    {
        DeletedFile? file = DeletedFile.Delete(path);
        try
        {
            if (file is null || !HasRoomToHold(Path.GetDirectoryName(Path.GetFullPath(path))!, file.Length)) return;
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

    /// <summary>Deletes a directory with all that is in it.</summary>
    public void DeleteDirectory(string path)
    {
        var directory = new DirectoryInfo(path);
        // What a link leads to is not the directory's.
        if (directory.LinkTarget is null)
        {
            foreach (FileInfo file in directory.GetFiles()) Delete(file.FullName);
        }
        directory.Delete(recursive: true);
    }

    /// <summary>Whether the file system of a directory can do without so many bytes that are no longer needed.</summary>
    internal bool HasRoomToHold(string directory, long bytes) => _freeSpace(directory) >= Reserve + Held + bytes;

    /// <summary>Shortens the next file in turn. False when none is left.</summary>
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

    /// <returns>The bytes that are left.</returns>
    private static long Shorten(DeletedFile file, long bytes)
    {
        try
        {
            file.Shorten(bytes);
            return file.Length;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // Closing it frees the rest.
            return 0;
        }
    }

    private void Run()
    {
        do Thread.Sleep(s_pause);
        while (Step());
    }
}
