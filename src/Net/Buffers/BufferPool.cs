using System.Buffers;
using System.Numerics;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Buffers;

/// <summary>
/// An array pool for buffers that can grow large. It releases idle large arrays to the OS within seconds, without a GC. The runtime's pool,
/// which serves the small arrays, drops only a few arrays per full GC, and so retains a burst's buffers almost indefinitely. Thread safe.
/// </summary>
/// <param name="time">The clock used for trimming.</param>
/// <param name="retainedBytesMax">The maximum total size of the free large arrays.</param>
/// <param name="reservedBytesMax">
/// The maximum total size of the released arrays that stay available, for work that recurs after minutes. They are a part of the heap, but
/// on Linux not of the resident memory, unless a compaction moves them.
/// </param>
public sealed class BufferPool(TimeProvider time, long retainedBytesMax = BufferPool.DefaultRetainedBytes, long reservedBytesMax = 0)
    : ArrayPool<byte>
{
    /// <summary>Arrays up to this size come from the runtime's pool, which needs no lock.</summary>
    public const int SmallMax = 64 * 1024;

    /// <summary>A large array is released after being idle for one to two of these intervals.</summary>
    public static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(5);

    private const long DefaultRetainedBytes = 128L << 20;
    private const int LargestPower = 30;

    private readonly Lock _gate = new();

    /// <summary>The free arrays, indexed by the binary logarithm of their length.</summary>
    private readonly SizeClass?[] _free = new SizeClass?[LargestPower + 1];

    /// <summary>The arrays that stay available after their pages were released.</summary>
    private readonly List<byte[]> _reserved = [];

    private ITimer? _timer;
    private bool _isTrimming;

    /// <summary>The process-wide pool.</summary>
    public static new BufferPool Shared { get; } = new(TimeProvider.System);

    /// <summary>The total size of the free large arrays that have not been released.</summary>
    public long RetainedBytes { get; private set; }

    /// <summary>The limit of <see cref="RetainedBytes"/> for the arrays that are returned from now on.</summary>
    public long RetainedBytesMax { get; set; } = retainedBytesMax;

    public override byte[] Rent(int minimumLength)
    {
        if (minimumLength <= SmallMax) return ArrayPool<byte>.Shared.Rent(minimumLength);
        int power = BitOperations.Log2((uint)minimumLength - 1) + 1;
        if (power > LargestPower) return BufferMemory.Allocate(minimumLength);
        lock (_gate)
        {
            if (_free[power]?.Pop() is { } array)
            {
                RetainedBytes -= array.Length;
                return array;
            }

            for (int i = 0; i < _reserved.Count; i++)
            {
                byte[] reserved = _reserved[i];
                if (reserved.Length != 1 << power) continue;
                _reserved.RemoveAt(i);
                return reserved;
            }
        }

        return BufferMemory.Allocate(1 << power);
    }

    public override void Return(byte[] array, bool clearArray = false)
    {
        if (array.Length <= SmallMax)
        {
            ArrayPool<byte>.Shared.Return(array, clearArray);
            return;
        }

        if (clearArray) Array.Clear(array);
        if (!BitOperations.IsPow2(array.Length)) return;
        lock (_gate)
        {
            if (RetainedBytes + array.Length > RetainedBytesMax) return;
            RetainedBytes += array.Length;
            (_free[BitOperations.Log2((uint)array.Length)] ??= new SizeClass()).Push(array);
            if (!_isTrimming) ScheduleTrim();
        }
    }

    /// <summary>Rents an array that is returned when its owner is disposed.</summary>
    public IMemoryOwner<byte> RentMemory(int minimumLength) => new Lease(this, Rent(minimumLength));

    private void ScheduleTrim()
    {
        _isTrimming = RetainedBytes > 0;
        if (!_isTrimming) return;
        _timer ??= time.CreateTimer(static state => ((BufferPool)state!).Trim(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(TrimInterval, Timeout.InfiniteTimeSpan);
    }

    private void Trim()
    {
        List<byte[]> idle = [];
        lock (_gate)
        {
            foreach (SizeClass? list in _free) list?.MoveIdleTo(idle);
            foreach (byte[] array in idle) RetainedBytes -= array.Length;
            ScheduleTrim();
        }

        foreach (byte[] array in idle) CurrentPlatform.Processes.ReleasePages(array);
        lock (_gate)
        {
            foreach (byte[] array in idle)
            {
                if (array.Length + _reserved.Sum(static each => (long)each.Length) <= reservedBytesMax) _reserved.Add(array);
            }
        }
    }

    /// <summary>The free arrays of one size, reused in LIFO order so that surplus arrays stay idle.</summary>
    private sealed class SizeClass
    {
        private readonly List<byte[]> _arrays = [];

        /// <summary>The number of arrays at the bottom that have not been rented since the last trim.</summary>
        private int _idle;

        public void Push(byte[] array) => _arrays.Add(array);

        public byte[]? Pop()
        {
            if (_arrays.Count == 0) return null;
            byte[] array = _arrays[^1];
            _arrays.RemoveAt(_arrays.Count - 1);
            _idle = Math.Min(_idle, _arrays.Count);
            return array;
        }

        public void MoveIdleTo(List<byte[]> idle)
        {
            for (int i = 0; i < _idle; i++) idle.Add(_arrays[i]);
            _arrays.RemoveRange(0, _idle);
            _idle = _arrays.Count;
        }
    }

    private sealed class Lease(BufferPool pool, byte[] rented) : IMemoryOwner<byte>
    {
        private byte[]? _array = rented;

        public Memory<byte> Memory => _array ?? throw new ObjectDisposedException(nameof(Lease));

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _array, null) is { } array) pool.Return(array);
        }
    }
}
