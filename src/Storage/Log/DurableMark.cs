using System.Buffers.Binary;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Log;

/// <summary>
/// The <c>mark</c> file next to the log: a lower bound on what must be present when the log is reopened. The log alone cannot distinguish
/// lost batches from batches that were never written. Used only by the log writer.
/// </summary>
/// <remarks>
/// The mark is never ahead of the log, so it needs no sync of its own: a batch is marked once it is durable, before the next is written,
/// and a segment once its directory entry is durable. A power failure may leave an older mark, which only detects less loss. The last batch
/// is never marked, so a damaged last batch is still treated as a torn write. Likewise, an unreadable mark is ignored, so it cannot make a
/// healthy log look damaged.
/// </remarks>
internal sealed class DurableMark : IDisposable
{
    private const string FileName = "mark";

    /// <summary>Layout: checksum, newest segment number, last batch number.</summary>
    private const int Size = sizeof(uint) + sizeof(int) + sizeof(ulong);

    private readonly string _directory;
    private readonly uint _salt;
    private readonly IDiskIo _io;
    private SafeFileHandle? _file;

    /// <param name="directory">The parent of the log directory.</param>
    public DurableMark(string directory, uint salt, IDiskIo io)
    {
        _directory = directory;
        _salt = salt;
        _io = io;
        var path = Path.Combine(directory, FileName);
        if (!File.Exists(path)) return;
        Span<byte> mark = stackalloc byte[Size];
        using (var file = File.OpenHandle(path))
        {
            if (RandomAccess.Read(file, mark, 0) < Size) return;
        }
        if (BinaryPrimitives.ReadUInt32LittleEndian(mark) != Crc32C.Compute(mark[sizeof(uint)..], salt)) return;
        Segment = BinaryPrimitives.ReadInt32LittleEndian(mark[sizeof(uint)..]);
        Batch = BinaryPrimitives.ReadUInt64LittleEndian(mark[(Size - sizeof(ulong))..]);
    }

    /// <summary>A batch number that the log is known to have reached; 0 if unknown.</summary>
    public ulong Batch { get; private set; }

    /// <summary>A lower bound for the newest segment's number; -1 if unknown.</summary>
    public int Segment { get; private set; } = -1;

    /// <summary>Opens the mark for writing and stores the result of recovery.</summary>
    /// <param name="batch">The last recovered batch.</param>
    /// <param name="segment">The newest segment to retain; newer segments may be deleted once this returns.</param>
    public void Start(ulong batch, int segment)
    {
        var path = Path.Combine(_directory, FileName);
        var created = !File.Exists(path);
        _file = _io.Open(path, Size);
        if (created) _io.SyncDirectory(_directory);
        Write(batch, segment);
        _io.Sync(_file);
    }

    /// <summary>Records that every batch up to and including this one is durable.</summary>
    public void Advance(ulong batch)
    {
        if (batch != Batch) Write(batch, Segment);
    }

    /// <summary>Records a new segment whose directory entry is durable.</summary>
    public void AddSegment(int segment)
    {
        if (_file is not null && segment > Segment) Write(Batch, segment);
    }

    public void Dispose() => _file?.Dispose();

    private void Write(ulong batch, int segment)
    {
        Span<byte> mark = stackalloc byte[Size];
        BinaryPrimitives.WriteInt32LittleEndian(mark[sizeof(uint)..], segment);
        BinaryPrimitives.WriteUInt64LittleEndian(mark[(Size - sizeof(ulong))..], batch);
        BinaryPrimitives.WriteUInt32LittleEndian(mark, Crc32C.Compute(mark[sizeof(uint)..], _salt));
        _io.Write(_file!, mark, 0);
        (Batch, Segment) = (batch, segment);
    }
}
