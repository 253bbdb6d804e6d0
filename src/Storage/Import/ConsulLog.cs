using Consul.Fast.Consensus;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Import.Core;
using Consul.Fast.Storage.Log;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Import;

/// <summary>The files of Consul's Raft log, read-only. Until it is disposed, a shared lock keeps Consul from opening them.</summary>
internal sealed class ConsulLog : IDisposable
{
    private const int BlockSize = 64 * 1024;

    private readonly SafeFileHandle _file;
    private readonly string _path;
    private readonly bool _isWal;

    /// <exception cref="DataDirectoryInUseException">Consul is running.</exception>
    public ConsulLog(string directory)
    {
        string database = Path.Combine(directory, "raft.db"), wal = Path.Combine(directory, "wal");
        _isWal = !File.Exists(database);
        _path = _isWal ? Path.Combine(wal, "wal-meta.db") : database;
        if (!File.Exists(_path)) throw new InvalidDataException($"the log is missing: neither {database} nor {_path} can be read");
        _file = CurrentPlatform.Files.TryOpenShared(_path)
            ?? throw new DataDirectoryInUseException($"Consul is still running: {_path} is locked");
    }

    /// <summary>Lists the entries above an index. Pages and segments that have only earlier entries are not read.</summary>
    /// <param name="warnings">Receives the signs of a crash, which could also be damage.</param>
    /// <exception cref="InvalidDataException">A file is damaged or missing. The message names it.</exception>
    public IEnumerable<LogEntry> Read(ulong after, ISet<string> warnings)
    {
        BoltDatabase database = Describe(_path, () => new BoltDatabase(RandomAccess.GetLength(_file), (at, size) => Read(_file, at, size)));
        if (database.HasDamagedHeader)
            warnings.Add($"one of the two headers of {_path} is invalid; like Consul, the import uses the other, which may be older");
        if (!_isWal) return Describe(_path, database.ReadLog(after));
        return Describe(_path, () => WalSegment.ParseList(database.Get("wal-meta", "m")))
            .Where(segment => !(segment.MaxIndex <= after))
            .SelectMany(segment => ReadSegment(segment, warnings))
            .Where(entry => entry.Index > after);
    }

    public void Dispose() => _file.Dispose();

    private IEnumerable<LogEntry> ReadSegment(WalSegment segment, ISet<string> warnings)
    {
        string path = Path.Combine(Path.GetDirectoryName(_path)!, segment.FileName);
        if (File.Exists(path))
        {
            string torn = $"the last write to {path} is incomplete, as after a crash; like Consul, the import drops it";
            return Describe(path, segment.Read(Describe(path, () => ReadUsedPart(path)), () => warnings.Add(torn)));
        }

        if (segment.MaxIndex is not null) throw new InvalidDataException($"{path} is missing");
        warnings.Add($"{path} is missing, as after a crash before its creation; like Consul, the import treats it as empty");
        return [];
    }

    /// <summary>Consul preallocates 64 MiB for a segment, so the zeros at its end are left out.</summary>
    private static byte[] ReadUsedPart(string path)
    {
        using SafeFileHandle file = File.OpenHandle(path, share: FileShare.ReadWrite);
        long length = RandomAccess.GetLength(file);
        if (length > Array.MaxLength) throw new InvalidDataException("it is larger than a segment can be");
        byte[] block = new byte[BlockSize];
        long end = length;
        while (end > 0)
        {
            long start = (end - 1) / BlockSize * BlockSize;
            if (Fill(file, start, block.AsSpan(0, (int)(end - start))).ContainsAnyExcept((byte)0)) break;
            end = start;
        }

        return Read(file, 0, (int)end);
    }

    private static byte[] Read(SafeFileHandle file, long offset, int size)
    {
        byte[] bytes = new byte[size];
        Fill(file, offset, bytes);
        return bytes;
    }

    private static Span<byte> Fill(SafeFileHandle file, long offset, Span<byte> buffer)
    {
        for (int filled = 0; filled < buffer.Length;)
        {
            int count = RandomAccess.Read(file, buffer[filled..], offset + filled);
            filled += count > 0 ? count : throw new EndOfStreamException();
        }

        return buffer;
    }

    /// <summary>Adds a file's path to the errors that occur while it is read.</summary>
    private static T Describe<T>(string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (InvalidDataException ex)
        {
            throw new InvalidDataException($"{path} is damaged: {ex.Message}", ex);
        }
    }

    private static IEnumerable<LogEntry> Describe(string path, IEnumerable<LogEntry> entries)
    {
        using IEnumerator<LogEntry> reader = entries.GetEnumerator();
        Func<bool> next = reader.MoveNext;
        while (Describe(path, next)) yield return reader.Current;
    }
}
