using Consul.Fast.Net.Buffers;
using Consul.Fast.Storage.Files;
using K4os.Compression.LZ4;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>Compresses a stream into the blocks of a state file (see <see cref="BlockStream"/>). Holds one block in memory.</summary>
/// <param name="headerSize">The bytes that the layout puts before a block's data.</param>
internal abstract class BlockWriter(WriteBackFile file, int headerSize) : SequentialStream
{
    private readonly byte[] _raw = new byte[BlockStream.BlockSize];
    private readonly byte[] _stored = new byte[headerSize + LZ4Codec.MaximumOutputSize(BlockStream.BlockSize)];
    private int _filled;

    /// <summary>Raw bytes written so far.</summary>
    public long Written { get; private set; }

    public override bool CanWrite => true;

    public override long Length => Written;

    public override long Position
    {
        get => Written;
        set => throw new NotSupportedException();
    }

    protected WriteBackFile File => file;

    /// <summary>Creates a state file, or overwrites one of any format.</summary>
    public static BlockWriter Create(string path, StateFormat format)
    {
        var file = new WriteBackFile(path);
        try
        {
            file.Write(BlockStream.CreateMark(format));
            return format == StateFormat.Flat ? new FlatBlockWriter(file) : new FasterBlockWriter(file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        Written += buffer.Length;
        while (buffer.Length > 0)
        {
            var count = Math.Min(buffer.Length, _raw.Length - _filled);
            buffer[..count].CopyTo(_raw.AsSpan(_filled));
            buffer = buffer[count..];
            _filled += count;
            if (_filled == _raw.Length) CompressBlock();
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void WriteByte(byte value) => Write([value]);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>Writes the trailer and makes the file durable.</summary>
    public void Complete()
    {
        CompressBlock();
        WriteTrailer();
        file.Complete();
    }

    /// <param name="block">Space for the header, followed by the block's data.</param>
    protected abstract void WriteBlock(Memory<byte> block, int rawLength);

    protected abstract void WriteTrailer();

    protected override void Dispose(bool disposing)
    {
        if (disposing) file.Dispose();
        base.Dispose(disposing);
    }

    private void CompressBlock()
    {
        if (_filled == 0) return;
        var raw = _raw.AsSpan(0, _filled);
        var target = _stored.AsSpan(headerSize);
        var size = LZ4Codec.Encode(raw, target);
        if (size <= 0 || size >= raw.Length)
        {
            raw.CopyTo(target);
            size = raw.Length;
        }
        WriteBlock(_stored.AsMemory(0, headerSize + size), raw.Length);
        _filled = 0;
    }
}
