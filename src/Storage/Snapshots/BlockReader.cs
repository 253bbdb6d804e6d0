using System.Buffers.Binary;
using K4os.Compression.LZ4;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>Reads and verifies a state file of any format (see <see cref="BlockStream"/>). Holds one block in memory.</summary>
internal abstract class BlockReader(FileStream file) : ForwardStream
{
    private readonly byte[] _raw = new byte[BlockStream.BlockSize];
    private int _position;
    private int _filled;
    private long _delivered;
    private bool _ended;

    public override long Position
    {
        get => _delivered;
        set => throw new NotSupportedException();
    }

    protected long FileOffset => file.Position;

    /// <exception cref="InvalidDataException">The file does not start with the state file's magic bytes.</exception>
    public static BlockReader Open(string path)
    {
        var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        try
        {
            Span<byte> mark = stackalloc byte[BlockStream.MarkSize];
            file.ReadAtLeast(mark, mark.Length, throwOnEndOfStream: false);
            return BlockStream.ReadMark(mark) switch
            {
                StateFormat.Flat => new FlatBlockReader(file),
                StateFormat.Faster => new FasterBlockReader(file),
                _ => throw Damage(file, 0, "it is not a state file"),
            };
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public override int Read(Span<byte> buffer)
    {
        if (buffer.Length == 0 || (_position == _filled && !TryReadBlock())) return 0;
        var count = Math.Min(buffer.Length, _filled - _position);
        _raw.AsSpan(_position, count).CopyTo(buffer);
        _position += count;
        _delivered += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ValueTask.FromResult(Read(buffer.Span));
    }

    /// <summary>Reads the next block or the trailer, and verifies its checksum. The result is valid until the next call.</summary>
    protected abstract StoredBlock ReadBlock();

    /// <param name="at">The offset to report if the file ends too early.</param>
    protected void ReadFully(long at, Span<byte> target)
    {
        if (file.ReadAtLeast(target, target.Length, throwOnEndOfStream: false) < target.Length) throw Damage(at, "unexpected end of file");
    }

    protected InvalidDataException Damage(long at, string what) => Damage(file, at, what);

    protected override void Dispose(bool disposing)
    {
        if (disposing) file.Dispose();
        base.Dispose(disposing);
    }

    private static InvalidDataException Damage(FileStream file, long at, string what) =>
        new($"snapshot file {file.Name} is damaged at byte {at}: {what}");

    private bool TryReadBlock()
    {
        if (_ended) return false;
        var block = ReadBlock();
        if (block.RawLength is not { } length)
        {
            CheckTrailer(block);
            _ended = true;
            return false;
        }
        var stored = block.Data.Span;
        if (stored.IsEmpty || stored.Length > length || length > _raw.Length)
            throw Damage(block.Offset, "a block has an impossible length");
        if (stored.Length == length) stored.CopyTo(_raw);
        else if (LZ4Codec.Decode(stored, _raw.AsSpan(0, length)) != length) throw Damage(block.Offset, "a block does not decompress");
        (_position, _filled) = (0, length);
        return true;
    }

    private void CheckTrailer(StoredBlock trailer)
    {
        if (trailer.Data.Length != sizeof(long) || BinaryPrimitives.ReadInt64LittleEndian(trailer.Data.Span) != _delivered)
            throw Damage(trailer.Offset, "the trailer does not match");
        if (file.Position != file.Length) throw Damage(file.Position, "data follows the trailer");
    }

    /// <param name="Offset">Where the block starts in the file.</param>
    /// <param name="RawLength">Null for the trailer, whose data is the total raw length.</param>
    protected readonly record struct StoredBlock(long Offset, ReadOnlyMemory<byte> Data, int? RawLength);
}
