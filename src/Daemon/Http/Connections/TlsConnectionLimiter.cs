using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>Limits the memory of all HTTPS connections together, in the heap and in OpenSSL. Thread safe.</summary>
/// <remarks>
/// <para>A connection waits for one of a few slots before its handshake. Afterwards it gives the slot back and stays open, if there is
/// memory for it. Otherwise it is temporary: it keeps the slot, holds no watch, and is closed after its first request. Leaked connections
/// therefore never lock out a health check or a session renewal.</para>
/// <para>Open connections and the KV store can grow later. If they then exceed the memory, the connections that have been silent for the
/// longest are closed, because those are not sending a write. Idle ones go first: a lock holder's blocking query is silent too, and its
/// failure ends the lock.</para>
/// </remarks>
#pragma warning disable CA1001 // A SemaphoreSlim without a wait handle needs no disposal.
internal sealed class TlsConnectionLimiter(HttpApplication application, ILogger logger, TimeProvider time)
#pragma warning restore CA1001
{
    public const string Rejection = "too many HTTPS connections for this agent's memory; close those that are unused, send several "
        + "blocking queries over one HTTP/2 connection, or give the agent more memory";

    /// <summary>OpenSSL's memory for a connection, and for a client certificate.</summary>
    private const int TlsBytes = 21 << 10, CertificateBytes = 24 << 10;

    /// <summary>OpenSSL's buffers grow by this much for a large record, and keep that size.</summary>
    private const int LargeInputBytes = 24 << 10, LargeOutputBytes = 48 << 10;

    private const int HandshakeBytes = 64 << 10;

    /// <summary>Writes cannot fill the free quarter of the heap in this time.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly RequestMemory _memory = application.Options.Memory;
    private readonly SemaphoreSlim _slots = new((int)(application.Options.Memory.Budget.TlsHandshakeBytes / HandshakeBytes));
    private readonly LogThrottle _shortageLog = LogThrottle.OncePer(TimeSpan.FromMinutes(1), time);
    private readonly LogThrottle _evictionLog = LogThrottle.OncePer(TimeSpan.FromMinutes(1), time);
    private readonly TimeProvider _time = time;
    private readonly ILogger _logger = logger;

    // Guards the following fields, and the sizes in the permits.
    private readonly Lock _gate = new();
    private readonly HashSet<Permit> _lasting = [];
    private long _tlsBytes;
    private long _freedTlsBytes;
    private bool _isChecking;

    /// <summary>Waits for a slot. Returns null if HTTPS connections are not limited.</summary>
    public async Task<Permit?> EnterAsync(HttpsConnection connection, CancellationToken cancellation)
    {
        if (!application.Options.LimitsTlsConnections) return null;
        await _slots.WaitAsync(cancellation);
        return new Permit(this, connection);
    }

    /// <summary>Only the threads of the same <c>malloc</c> arena reuse freed memory, so new connections would add theirs to it.</summary>
    private void TrimFreedMemory()
    {
        lock (_gate)
        {
            if (_freedTlsBytes < _memory.Budget.FreedTlsBytes) return;
            _freedTlsBytes = 0;
        }

        CurrentPlatform.Processes.TrimNativeHeap();
    }

    private async Task CheckWhileNeededAsync()
    {
        for (bool isNeeded = true; isNeeded;)
        {
            await Task.Delay(CheckInterval, _time);
            EvictExcess(uploading: null);
            lock (_gate) isNeeded = _isChecking = _memory.MayBecomeOverdrawn;
        }
    }

    /// <param name="uploading">A connection that looks idle, because its request has not been parsed yet.</param>
    private void EvictExcess(Permit? uploading)
    {
        while (TakeExcess(uploading) is { } connection)
        {
            if (_evictionLog.ShouldLog()) HttpLog.EvictingTlsConnections(_logger);
            _ = connection.EvictAsync();
        }
    }

    private HttpsConnection? TakeExcess(Permit? uploading)
    {
        lock (_gate)
        {
            // The slots' memory is rarely all in use, so a few uploads close no connection.
            long tlsBytesMax = _memory.Budget.TlsConnectionBytes + (_memory.Budget.TlsHandshakeBytes / 6);
            if (_tlsBytes <= tlsBytesMax && !_memory.IsOverdrawn) return null;
            return FindQuietest(_lasting, uploading)?.Uncount();
        }
    }

    private static Permit? FindQuietest(HashSet<Permit> permits, Permit? uploading) =>
        permits.Where(each => each.IsIdle && each != uploading).MinBy(static each => each.LastInput)
        ?? permits.MinBy(static each => each.LastInput);

    /// <summary>One connection's slot, or its part of the memory.</summary>
    internal sealed class Permit(TlsConnectionLimiter limiter, HttpsConnection connection)
    {
        private int _heapBytes;
        private int _tlsBytes;
        private bool _hasLargeInput;
        private bool _hasLargeOutput;

        public bool IsTemporary => _heapBytes == 0;

        public bool IsIdle => connection.IsIdle;

        /// <summary>The timestamp of the last bytes from the client.</summary>
        public long LastInput { get; private set; } = limiter._time.GetTimestamp();

        /// <summary>Lets the connection stay open, if there is memory for it.</summary>
        public void NoteHandshake(bool isHttp2, bool hasCertificate)
        {
            limiter.TrimFreedMemory();
            int heapBytes = MemoryBudget.GetHttpsConnectionBytes(limiter._memory.IsServer, isHttp2);
            if (TryCount(heapBytes, TlsBytes + (hasCertificate ? CertificateBytes : 0))) limiter._slots.Release();
            else if (limiter._shortageLog.ShouldLog()) HttpLog.TooManyTlsConnections(limiter._logger, limiter._lasting.Count);
        }

        /// <summary>The client chooses the size of its records, so their growth is counted even beyond the limit.</summary>
        public void NoteInput(bool isLarge)
        {
            LastInput = limiter._time.GetTimestamp();
            if (!isLarge || _hasLargeInput) return;
            _hasLargeInput = true;
            if (TryGrow(LargeInputBytes, usedMax: long.MaxValue)) limiter.EvictExcess(uploading: this);
        }

        /// <summary>Returns whether the connection may send large records, which it then may until it is closed.</summary>
        public bool TryAllowLargeOutput() =>
            _hasLargeOutput || (_hasLargeOutput = TryGrow(LargeOutputBytes, limiter._memory.Budget.TlsLargeRecordBytes));

        /// <summary>Must be called exactly once.</summary>
        public void Release()
        {
            if (IsTemporary) limiter._slots.Release();
            else Uncount();
            // An evicted connection is uncounted before its memory is freed.
            lock (limiter._gate) limiter._freedTlsBytes += _tlsBytes;
        }

        /// <summary>Returns the connection's memory, unless that has happened already.</summary>
        public HttpsConnection Uncount()
        {
            lock (limiter._gate)
            {
                if (!limiter._lasting.Remove(this)) return connection;
                limiter._memory.RemoveConnection(_heapBytes);
                limiter._tlsBytes -= _tlsBytes;
                return connection;
            }
        }

        private bool TryGrow(int tlsBytes, long usedMax)
        {
            lock (limiter._gate)
            {
                if (limiter._tlsBytes >= usedMax || !limiter._lasting.Contains(this)) return false;
                _tlsBytes += tlsBytes;
                limiter._tlsBytes += tlsBytes;
                return true;
            }
        }

        private bool TryCount(int heapBytes, int tlsBytes)
        {
            RequestMemory memory = limiter._memory;
            lock (limiter._gate)
            {
                if (limiter._tlsBytes + tlsBytes > memory.Budget.TlsConnectionBytes || !memory.TryAddConnection(heapBytes)) return false;
                (_heapBytes, _tlsBytes) = (heapBytes, tlsBytes);
                limiter._tlsBytes += tlsBytes;
                limiter._lasting.Add(this);
                if (limiter._isChecking || !memory.MayBecomeOverdrawn) return true;
                limiter._isChecking = true;
            }

            _ = limiter.CheckWhileNeededAsync();
            return true;
        }
    }
}
