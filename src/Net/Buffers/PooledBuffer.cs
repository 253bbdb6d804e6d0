using System.Buffers;
using System.Numerics;

namespace Consul.Fast.Net.Buffers;

/// <summary>A growable byte buffer that rents from the shared pool only while it holds data. Single owner; not thread safe.</summary>
public sealed class PooledBuffer : IBufferWriter<byte>
{
    private const int FirstSize = 4096;

    private byte[] _array = [];
    private int _written;

    /// <summary>Growing beyond this many bytes throws <see cref="BufferLimitException"/>.</summary>
    public int Limit { get; set; } = int.MaxValue;

    /// <summary>Is asked before an array of a size replaces the previous one; false throws as <see cref="Limit"/> does.</summary>
    public Func<int, bool>? MayGrow { get; set; }

    public int WrittenCount => _written;

    public ReadOnlySpan<byte> WrittenSpan => _array.AsSpan(0, _written);

    /// <summary>Valid until the next write or <see cref="Clear"/>.</summary>
    public ReadOnlyMemory<byte> WrittenMemory => _array.AsMemory(0, _written);

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(_array.Length - _written), nameof(count));
        _written += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _array.AsMemory(_written);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _array.AsSpan(_written);
    }

    /// <summary>Clears the content and returns the array to the pool.</summary>
    public void Clear()
    {
        _written = 0;
        if (_array.Length == 0) return;
        BufferPool.Shared.Return(_array);
        _array = [];
    }

    private void Reserve(int sizeHint)
    {
        long needed = (long)_written + Math.Max(sizeHint, 1);
        if (needed <= _array.Length) return;
        if (needed > Array.MaxLength) throw new InsufficientMemoryException($"no buffer can hold {needed} bytes");
        if (needed > Limit) throw new BufferLimitException();
        int size = Math.Max((int)needed, Math.Max(FirstSize, (int)Math.Min(_array.Length * 2L, Array.MaxLength)));
        if (MayGrow?.Invoke((int)Math.Min(BitOperations.RoundUpToPowerOf2((uint)size), int.MaxValue)) == false)
            throw new BufferLimitException();
        byte[] larger = BufferPool.Shared.Rent(size);
        _array.AsSpan(0, _written).CopyTo(larger);
        if (_array.Length > 0) BufferPool.Shared.Return(_array);
        _array = larger;
    }
}

/// <summary>Aborts a writer that exceeds <see cref="PooledBuffer.Limit"/>.</summary>
public sealed class BufferLimitException : Exception;
