using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Wire;

namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// Sends the replies on one connection in request order, regardless of completion order. Replies that are ready are sent in one write.
/// </summary>
/// <remarks>
/// One loop reserves slots (<see cref="ReserveAsync"/>), any thread replies, and one loop writes (<see cref="WriteAsync"/>).
/// </remarks>
internal sealed class ReplyQueue
{
    /// <summary>Maximum number of requests awaiting a reply; matches a peer's pipeline depth.</summary>
    private const int RequestsMax = 128;

    /// <summary>Maximum bytes of requests awaiting a reply. A larger request is admitted if it is the only one.</summary>
    private const long BytesMax = 64 << 20;

    private readonly Lock _gate = new();
    private readonly Queue<ReplySlot> _waiting = new();
    private readonly Stack<ReplySlot> _free = new();
    private readonly WakeSignal _replyReady = new();
    private readonly WakeSignal _capacityAvailable = new();
    private long _bytes;
    private bool _ended;
    private bool _broken;

    /// <summary>
    /// Reserves a reply slot for the next request, waiting while the limits are exceeded. Returns null if the connection is closed.
    /// </summary>
    /// <param name="bytes">Length of the request.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ReplySlot?> ReserveAsync(long bytes)
    {
        while (true)
        {
            lock (_gate)
            {
                if (_broken) return null;
                if (_waiting.Count == 0 || (_waiting.Count < RequestsMax && _bytes + bytes <= BytesMax)) return Take(bytes);
            }

            await _capacityAvailable.WaitAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Sets the reply in a slot. Thread safe; never blocks for long.</summary>
    public void Complete(ReplySlot slot, RaftResponse? response, string? error)
    {
        bool isNext;
        lock (_gate)
        {
            slot.Fill(response, error);
            isNext = _waiting.TryPeek(out ReplySlot? next) && next == slot;
        }

        if (isNext) _replyReady.Set();
    }

    /// <summary>Signals that no more requests will arrive. The write loop exits after the last reply.</summary>
    public void End()
    {
        lock (_gate) _ended = true;
        _replyReady.Set();
    }

    /// <summary>Signals that the connection is broken. Both loops exit immediately.</summary>
    public void Break()
    {
        lock (_gate) _broken = true;
        _replyReady.Set();
        _capacityAvailable.Set();
    }

    /// <summary>Writes replies until the last one is sent. Throws if the connection breaks.</summary>
    public async Task WriteAsync(PipeWriter output)
    {
        while (true)
        {
            bool any = false;
            while (TryTakeReady(out ReplySlot? slot))
            {
                ResponseCodec.Write(output, slot.Response, slot.Error);
                Release(slot);
                any = true;
            }

            if (any)
            {
                await output.FlushAsync().ConfigureAwait(false);
                continue;
            }

            if (IsOver()) return;
            await _replyReady.WaitAsync().ConfigureAwait(false);
        }
    }

    private ReplySlot Take(long bytes)
    {
        if (!_free.TryPop(out ReplySlot? slot)) slot = new ReplySlot(this);
        slot.Bytes = bytes;
        _bytes += bytes;
        _waiting.Enqueue(slot);
        return slot;
    }

    private bool TryTakeReady([NotNullWhen(true)] out ReplySlot? slot)
    {
        lock (_gate)
        {
            if (!_waiting.TryPeek(out slot) || !slot.HasReply) return false;
            _waiting.Dequeue();
            return true;
        }
    }

    private void Release(ReplySlot slot)
    {
        lock (_gate)
        {
            _bytes -= slot.Bytes;
            slot.Clear();
            _free.Push(slot);
        }

        _capacityAvailable.Set();
    }

    private bool IsOver()
    {
        lock (_gate) return _broken || (_ended && _waiting.Count == 0);
    }
}
