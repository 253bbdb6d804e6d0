using System.Buffers;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Net.Datagrams;

/// <summary>
/// Buffers for a batch of datagrams in pinned pool blocks. Filled by <see cref="IDatagramEndpoint.ReceiveAsync"/>, or by the owner for
/// <see cref="IDatagramEndpoint.SendAsync"/>. Reused for the lifetime of a loop.
/// </summary>
/// <remarks>
/// Has one owner at a time, and belongs to the endpoint during an operation. It may be disposed during an operation; the blocks are then
/// released when the operation ends. Maximum-size slots cost address space rather than memory, because pages beyond a short datagram are
/// never touched.
/// </remarks>
public sealed class DatagramBatch : IDisposable
{
    /// <summary>A slot size that fits any UDP datagram without truncation.</summary>
    public const int LargestDatagram = 65_535;

    /// <summary>Enough to amortize the system call overhead; larger batches mostly add cache pressure.</summary>
    public const int DefaultCapacity = 32;

    /// <summary>The kernel's limit on messages per call.</summary>
    public const int CapacityMax = 1024;

    private const int CacheLine = 64;

    private readonly MemoryPool<byte> _pool;
    private readonly IMemoryOwner<byte>?[] _blocks;
    private readonly MemoryHandle[] _pins;
    private readonly Datagram[] _datagrams;
    private readonly int _stride;
    private readonly int _slotsPerBlock;
    private int _users = 1;
    private int _disposed;

    /// <param name="pool">The pool that supplies the blocks.</param>
    /// <param name="capacity">Maximum number of datagrams, 1 to <see cref="CapacityMax"/>.</param>
    /// <param name="slotBytes">Maximum bytes per datagram. Longer datagrams are truncated and flagged.</param>
    public DatagramBatch(MemoryPool<byte> pool, int capacity = DefaultCapacity, int slotBytes = LargestDatagram)
    {
        ArgumentNullException.ThrowIfNull(pool);
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(capacity, CapacityMax);
        ArgumentOutOfRangeException.ThrowIfLessThan(slotBytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(slotBytes, LargestDatagram);
        SlotBytes = slotBytes;
        // One spare byte lets an endpoint without message flags detect truncation.
        _stride = (slotBytes + CacheLine) & ~(CacheLine - 1);
        _slotsPerBlock = Math.Clamp(pool.MaxBufferSize / _stride, 1, capacity);
        _datagrams = new Datagram[capacity];
        _blocks = new IMemoryOwner<byte>[(capacity + _slotsPerBlock - 1) / _slotsPerBlock];
        _pins = new MemoryHandle[_blocks.Length];
        _pool = pool;
    }

    /// <summary>Maximum number of datagrams.</summary>
    public int Capacity => _datagrams.Length;

    /// <summary>Maximum size of a datagram.</summary>
    public int SlotBytes { get; }

    /// <summary>Number of datagrams in the batch.</summary>
    public int Count { get; private set; }

    public bool IsFull => Count == Capacity;

    /// <summary>When the datagrams were received, as a timestamp of <see cref="Transport.INetwork.Time"/>.</summary>
    public long ReceivedAt { get; private set; }

    /// <summary>
    /// The buffer to write the next outgoing datagram to before calling <see cref="Append"/>. The batch must not be full.
    /// </summary>
    public Span<byte> NextSlot => Slot(Count)[..SlotBytes];

    /// <summary>The native message headers for the slots, which a batching endpoint creates on first use.</summary>
    internal object? NativeState { get; set; }

    public ref readonly Datagram this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count, nameof(index));
            return ref _datagrams[index];
        }
    }

    /// <summary>Returns a datagram's bytes, which may be modified in place. Valid until the batch is reused.</summary>
    public Span<byte> Payload(int index) => Slot(index)[..this[index].Length];

    /// <summary>Like <see cref="Payload"/>, but returns memory, for in-place decoding.</summary>
    public Memory<byte> PayloadMemory(int index) => Memory(index)[..this[index].Length];

    /// <summary>Commits the first bytes of <see cref="NextSlot"/> as an outgoing datagram.</summary>
    /// <param name="from">The source address; see <see cref="Datagram.Local"/>.</param>
    public void Append(PeerAddress to, int length, PeerAddress from = default)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)length, (uint)SlotBytes, nameof(length));
        ArgumentOutOfRangeException.ThrowIfEqual(Count, Capacity);
        _datagrams[Count++] = new Datagram { Address = to, Local = from, Length = length };
    }

    /// <summary>Copies an outgoing datagram into the batch.</summary>
    /// <returns>False if the batch is full or the datagram exceeds the slot size.</returns>
    public bool TryAppend(PeerAddress to, ReadOnlySpan<byte> payload)
    {
        if (IsFull || payload.Length > SlotBytes) return false;
        payload.CopyTo(NextSlot);
        Append(to, payload.Length);
        return true;
    }

    /// <summary>Removes all datagrams.</summary>
    public void Clear() => Count = 0;

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0) Exit();
    }

    /// <summary>Adds a reference that keeps the blocks alive until <see cref="Exit"/>.</summary>
    internal void Enter()
    {
        // The owner's reference keeps the count above zero until Dispose. Once it reaches zero, no new reference may be added.
        int users = Volatile.Read(ref _users);
        while (users > 0)
        {
            int seen = Interlocked.CompareExchange(ref _users, users + 1, users);
            if (seen == users) return;
            users = seen;
        }

        ObjectDisposedException.ThrowIf(true, this);
    }

    internal void Exit()
    {
        if (Interlocked.Decrement(ref _users) != 0) return;
        for (int i = 0; i < _blocks.Length; i++)
        {
            _pins[i].Dispose();
            _blocks[i]?.Dispose();
        }
    }

    /// <summary>Returns a whole slot, which is at least one byte longer than <see cref="SlotBytes"/>.</summary>
    internal Span<byte> Slot(int index) => Memory(index).Span;

    internal Memory<byte> Memory(int index) => Block(index / _slotsPerBlock).Slice(index % _slotsPerBlock * _stride, _stride);

    internal unsafe byte* SlotPointer(int index) => (byte*)Unsafe.AsPointer(ref Slot(index)[0]);

    internal void SetReceived(int index, PeerAddress from, int length, bool isTruncated, PeerAddress local = default)
    {
        ref Datagram datagram = ref _datagrams[index];
        datagram.Address = from;
        datagram.Local = local;
        datagram.Length = length;
        datagram.IsTruncated = isTruncated;
        datagram.Status = DatagramStatus.None;
    }

    internal void EndReceive(int count, long timestamp)
    {
        Count = count;
        ReceivedAt = timestamp;
    }

    internal void SetStatus(int index, DatagramStatus status) => _datagrams[index].Status = status;

    /// <summary>Returns a block, renting it on first use so that burst capacity costs nothing until needed.</summary>
    private Memory<byte> Block(int number)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _users) == 0, this);
        if (_blocks[number] is { } block) return block.Memory;
        _blocks[number] = block = _pool.Rent(_slotsPerBlock * _stride);
        _pins[number] = block.Memory.Pin();
        return block.Memory;
    }
}
