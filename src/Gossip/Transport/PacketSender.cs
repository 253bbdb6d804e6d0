using Consul.Fast.Gossip.Core;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Gossip.Transport;

/// <summary>
/// Sends packets in batches. While the socket is not writable, packets queue in two bounded lanes; replies, refutations and probes take
/// priority. Packets that don't fit are dropped. Used only on the owning loop.
/// </summary>
internal sealed class PacketSender : IDisposable
{
    private const int SlotBytes = 2048;
    private const int UnsentMax = 64;
    private readonly IDatagramEndpoint _endpoint;
    private readonly Action _wake;
    private readonly Lane _urgent;
    private readonly Lane _other;
    private readonly Queue<(uint SeqNo, bool IsLocalError)> _unsent = new(UnsentMax);
    private Lane _flying;
    private ValueTask<int> _flight;
    private bool _isFlying;

    /// <param name="wake">Called on any thread when <see cref="Flush"/> can continue.</param>
    public PacketSender(IDatagramEndpoint endpoint, Action wake)
    {
        _endpoint = endpoint;
        _wake = wake;
        _urgent = new Lane(256);
        _other = new Lane(512);
        _flying = _other;
    }

    /// <summary>Packets that were dropped because a lane was full.</summary>
    public long Dropped { get; private set; }

    /// <param name="pingSeqNo">Sequence number of the packet's ping, used to report a send failure; 0 for none.</param>
    public void Add(Urgency urgency, PeerAddress to, ReadOnlySpan<byte> datagram, uint pingSeqNo = 0)
    {
        if (datagram.Length > SlotBytes)
        {
            if (_endpoint.Send(to, datagram) == DatagramStatus.Sent) return;
            Dropped++;
            NoteUnsent(pingSeqNo, isLocalError: false);
            return;
        }

        Lane lane = urgency <= Urgency.Probe ? _urgent : _other;
        if (lane.Filling.IsFull) Flush();
        if (lane.TryAppend(to, datagram, pingSeqNo)) return;
        Dropped++;
        NoteUnsent(pingSeqNo, isLocalError: true);
    }

    /// <summary>Records that a ping could not be sent.</summary>
    /// <param name="isLocalError">True if the error was caused by the local node rather than the target.</param>
    public void NoteUnsent(uint pingSeqNo, bool isLocalError)
    {
        if (pingSeqNo != 0 && _unsent.Count < UnsentMax) _unsent.Enqueue((pingSeqNo, isLocalError));
    }

    /// <summary>Dequeues the next ping that could not be sent.</summary>
    public bool TryTakeUnsentPing(out uint seqNo, out bool isLocalError)
    {
        bool found = _unsent.TryDequeue(out (uint SeqNo, bool IsLocalError) unsent);
        (seqNo, isLocalError) = unsent;
        return found;
    }

    /// <summary>Sends as many queued packets as the socket accepts.</summary>
    public void Flush()
    {
        while (true)
        {
            if (_isFlying)
            {
                if (!_flight.IsCompleted) return;
                Land();
            }

            Lane lane = _urgent.Filling.Count > 0 ? _urgent : _other;
            if (lane.Filling.Count == 0) return;
#pragma warning disable CA2012 // Consumed once, when it is completed: the loop never waits.
            _flying = lane;
            _flight = _endpoint.SendAsync(lane.Swap());
#pragma warning restore CA2012
            _isFlying = true;
            if (_flight.IsCompleted) continue;
            _flight.GetAwaiter().UnsafeOnCompleted(_wake);
            return;
        }
    }

    public void Dispose()
    {
        _urgent.Dispose();
        _other.Dispose();
    }

    private void Land()
    {
        _isFlying = false;
        int sent = _flight.GetAwaiter().GetResult();
        DatagramBatch inFlight = _flying.InFlight;
        if (sent == inFlight.Count) return;
        for (int i = 0; i < inFlight.Count; i++)
        {
            DatagramStatus status = inFlight[i].Status;
            if (status != DatagramStatus.Sent) NoteUnsent(_flying.GetPing(i), status == DatagramStatus.Closed);
        }
    }

    /// <summary>A double buffer: one batch is filled while the other is in flight.</summary>
    private sealed class Lane(int capacity) : IDisposable
    {
        private uint[] _pings = new uint[capacity];
        private uint[] _inFlightPings = new uint[capacity];

        /// <summary>The batch most recently swapped out for sending.</summary>
        public DatagramBatch InFlight { get; private set; } = new(PinnedBlockPool.Large, capacity, SlotBytes);

        public DatagramBatch Filling { get; private set; } = new(PinnedBlockPool.Large, capacity, SlotBytes);

        public bool TryAppend(PeerAddress to, ReadOnlySpan<byte> datagram, uint pingSeqNo)
        {
            if (!Filling.IsFull) _pings[Filling.Count] = pingSeqNo;
            return Filling.TryAppend(to, datagram);
        }

        /// <summary>Returns the ping sequence number of a datagram in the swapped-out batch.</summary>
        public uint GetPing(int index) => _inFlightPings[index];

        public DatagramBatch Swap()
        {
            (Filling, InFlight) = (InFlight, Filling);
            (_pings, _inFlightPings) = (_inFlightPings, _pings);
            Filling.Clear();
            return InFlight;
        }

        public void Dispose()
        {
            Filling.Dispose();
            InFlight.Dispose();
        }
    }
}
