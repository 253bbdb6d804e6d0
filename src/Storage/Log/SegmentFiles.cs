using System.Globalization;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Log;

/// <summary>
/// The log's segment files: segment <c>n</c> starts at address <c>n * size</c>. Reads are thread safe; all other members are used only by
/// the log writer.
/// </summary>
internal sealed class SegmentFiles : ILogFiles, IDisposable
{
    internal const string Suffix = ".seg";

    private const int RewriteChunk = 64 << 10;

    private static readonly byte[] s_zeros = new byte[256 << 10];

    private readonly Lock _gate = new();
    private readonly SortedList<int, SafeFileHandle> _open = [];
    private readonly HashSet<SafeFileHandle> _unsynced = [];
    private readonly string _directory;
    private readonly IDiskIo _io;
    private readonly DurableMark _mark;

    /// <param name="size">The segment size in bytes.</param>
    /// <param name="mark">Records every segment that is created.</param>
    public SegmentFiles(string directory, long size, IDiskIo io, DurableMark mark)
    {
        _directory = directory;
        _io = io;
        _mark = mark;
        Size = size;
        PlatformFiles.CreateDirectory(directory, PlatformFiles.PrivateDirectory);
        foreach (var path in Directory.EnumerateFiles(directory, "*" + Suffix))
        {
            if (int.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                _open.Add(number, File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, DiskIo.Sharing));
            }
        }
    }

    public long Size { get; }

    /// <summary>The numbers of the existing segments, in ascending order.</summary>
    public IReadOnlyList<int> Numbers
    {
        get
        {
            lock (_gate) return [.. _open.Keys];
        }
    }

    public bool Exists(int number)
    {
        lock (_gate) return _open.ContainsKey(number);
    }

    /// <summary>
    /// Returns a segment's file length, which is less than <see cref="Size"/> if it was truncated, or -1 if the segment does not exist.
    /// </summary>
    public long GetLength(int number)
    {
        lock (_gate) return _open.TryGetValue(number, out var file) ? RandomAccess.GetLength(file) : -1;
    }

    /// <summary>Returns the file and offset for a log address.</summary>
    public (string Path, long Offset) Locate(long address) => (GetPath((int)(address / Size)), address % Size);

    /// <summary>Fills <paramref name="target"/> from one segment; bytes past the end of the file read as zero.</summary>
    /// <exception cref="FileNotFoundException">The segment has been deleted.</exception>
    public void Read(long address, Span<byte> target)
    {
        var number = (int)(address / Size);
        SafeFileHandle? file;
        lock (_gate)
        {
            if (!_open.TryGetValue(number, out file)) throw new FileNotFoundException($"{GetPath(number)} is gone");
        }
        var offset = address % Size;
        while (target.Length > 0)
        {
            var count = RandomAccess.Read(file, target, offset);
            if (count == 0) break;
            target = target[count..];
            offset += count;
        }
        target.Clear();
    }

    /// <summary>Writes to one segment, creating it if necessary. Durable after <see cref="Sync"/>.</summary>
    public void Write(long address, ReadOnlySpan<byte> bytes)
    {
        var file = OpenForWriting((int)(address / Size));
        _unsynced.Add(file);
        _io.Write(file, bytes, address % Size);
    }

    /// <summary>
    /// Zero-fills ahead of the log's tail when the tail enters a new region. The first write to a preallocated block changes the file's
    /// metadata, which doubles the sync time; zero-filling pays that cost once per region.
    /// </summary>
    /// <param name="before">The tail before the last write.</param>
    public void WriteAhead(long before, long end)
    {
        var stretch = Math.Min(s_zeros.Length, Size);
        var rest = (int)(-end & (stretch - 1));
        // Large batches would write everything twice, and save little.
        if (rest == 0 || (before - 1) / stretch == end / stretch || end - before > stretch / 4) return;
        Write(end, s_zeros.AsSpan(0, rest));
    }

    /// <summary>Rewrites the bytes between two addresses, so that the next <see cref="Sync"/> flushes them to disk.</summary>
    public void Rewrite(long from, long to)
    {
        var buffer = new byte[Math.Min(to - from, RewriteChunk)];
        while (from < to)
        {
            var offset = from % Size;
            var chunk = buffer.AsSpan(0, (int)Math.Min(buffer.Length, Math.Min(to - from, Size - offset)));
            Read(from, chunk);
            Write(from, chunk);
            from += chunk.Length;
        }
    }

    public void Sync()
    {
        foreach (var file in _unsynced) _io.Sync(file);
        _unsynced.Clear();
    }

    /// <summary>Makes the recovered data durable, in case the previous process was killed before syncing it.</summary>
    public void SyncFound()
    {
        lock (_gate) _unsynced.UnionWith(_open.Values);
        Sync();
        _io.SyncDirectory(_directory);
    }

    /// <summary>Stops tracking unsynced writes.</summary>
    public void ForgetUnsynced() => _unsynced.Clear();

    /// <summary>Ensures that the segment containing an address is fully preallocated.</summary>
    public void Reserve(long address)
    {
        var number = (int)(address / Size);
        lock (_gate)
        {
            if (_open.Remove(number, out var file)) file.Dispose();
        }
        OpenForWriting(number);
    }

    /// <summary>Deletes the segments that lie wholly below <paramref name="address"/>.</summary>
    public void DeleteBelow(long address)
    {
        var limit = (int)(address / Size);
        Delete(Numbers.Where(n => n < limit));
    }

    /// <summary>Deletes the segments that begin above <paramref name="address"/>.</summary>
    public void DeleteAbove(long address)
    {
        var limit = (int)(address / Size);
        Delete(Numbers.Where(n => n > limit).Reverse());
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var file in _open.Values) file.Dispose();
            _open.Clear();
        }
    }

    private SafeFileHandle OpenForWriting(int number)
    {
        lock (_gate)
        {
            if (_open.TryGetValue(number, out var existing)) return existing;
        }
        var path = GetPath(number);
        var created = !File.Exists(path);
        SafeFileHandle? file = null;
        try
        {
            file = _io.Open(path, Size);
            if (created) _io.SyncDirectory(_directory);
            lock (_gate) _open.Add(number, file);
        }
        catch (IOException) when (created)
        {
            // A partial segment is useless and wastes space on a disk that may be full.
            file?.Dispose();
            _io.Delete(path);
            throw;
        }
        // From this point the file is retained, even if updating the mark fails.
        _mark.AddSegment(number);
        return file;
    }

    /// <summary>Deletes segments from one end of the log inwards, so a crash midway leaves no gap.</summary>
    private void Delete(IEnumerable<int> numbers)
    {
        var any = false;
        foreach (var number in numbers)
        {
            SafeFileHandle? file;
            lock (_gate) _open.Remove(number, out file);
            file?.Dispose();
            _io.Delete(GetPath(number));
            any = true;
        }
        if (any) _io.SyncDirectory(_directory);
    }

    private string GetPath(int number) => Path.Combine(_directory, number.ToString("D10", CultureInfo.InvariantCulture) + Suffix);
}
