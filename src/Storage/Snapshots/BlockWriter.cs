using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.ExceptionServices;
using Consul.Fast.Net;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Storage.Files;
using Consul.Fast.Storage.Log;
using K4os.Compression.LZ4;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>Compresses a stream into a state file in the <see cref="FasterLayout"/>. Holds one block and two pages in memory.</summary>
internal sealed class BlockWriter : SequentialStream, ILogFiles
{
    private readonly byte[] _raw = new byte[BlockStream.BlockSize];
    private readonly byte[] _stored = new byte[FasterLayout.BlockHeaderSize + LZ4Codec.MaximumOutputSize(BlockStream.BlockSize)];
    private readonly WriteBackFile _file;
    private readonly FrameWriter _frames;
    private int _filled;

    private BlockWriter(WriteBackFile file)
    {
        _file = file;
        file.Write(BlockStream.CreateMark(StateFormat.Faster));
        file.Write(new byte[LogGeometry.FirstAddress - BlockStream.MarkSize]);
        var geometry = FasterLayout.Geometry;
        // All segments go into the one file, so their size does not matter.
        _frames = new FrameWriter(this, geometry, geometry.PageSize, FasterLayout.Salt, new LogTail(LogGeometry.FirstAddress, 0, 0));
    }

    /// <summary>Raw bytes written so far.</summary>
    public long Written { get; private set; }

    public override bool CanWrite => true;

    public override long Length => Written;

    public override long Position
    {
        get => Written;
        set => throw new NotSupportedException();
    }

    /// <summary>Creates a state file, or overwrites one of any format.</summary>
    public static BlockWriter Create(string path)
    {
        var file = new WriteBackFile(path);
        try
        {
            return new BlockWriter(file);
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
        var total = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(total, Written);
        WriteBatch(FasterLayout.TrailerBatch, total);
        _file.Complete();
    }

    void ILogFiles.Write(long address, ReadOnlySpan<byte> bytes)
    {
        Invariant.Check(address == _file.Position, $"FASTER wrote a snapshot at {(ulong)address}, expected {(ulong)_file.Position}");
        _file.Write(bytes);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _frames.Dispose();
            _file.Dispose();
        }
        base.Dispose(disposing);
    }

    private void CompressBlock()
    {
        if (_filled == 0) return;
        var raw = _raw.AsSpan(0, _filled);
        var target = _stored.AsSpan(FasterLayout.BlockHeaderSize);
        var size = LZ4Codec.Encode(raw, target);
        if (size <= 0 || size >= raw.Length)
        {
            raw.CopyTo(target);
            size = raw.Length;
        }
        BinaryPrimitives.WriteInt32LittleEndian(_stored, raw.Length);
        WriteBatch(_frames.Tail.Batch + 1, _stored.AsMemory(0, FasterLayout.BlockHeaderSize + size));
        _filled = 0;
    }

    private void WriteBatch(ulong batch, ReadOnlyMemory<byte> payload)
    {
        if (_frames.Write(batch, new ReadOnlySequence<byte>(payload)) is { } failure) ExceptionDispatchInfo.Throw(failure);
    }
}
