using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>Limits the memory of all HTTPS connections together, much of which is outside the heap. Thread safe.</summary>
/// <remarks>
/// A connection waits for one of a few slots before its handshake. Afterwards it gives the slot back and stays open, if
/// <see cref="HttpOptions.ConnectionBytes"/> has space for it. Otherwise it is temporary: it keeps the slot, holds no watch, and is closed
/// after its first request. Leaked connections therefore never lock out a health check or a session renewal.
/// </remarks>
#pragma warning disable CA1001 // A SemaphoreSlim without a wait handle needs no disposal.
internal sealed class TlsConnectionLimiter(HttpApplication application, ILogger logger, TimeProvider time)
#pragma warning restore CA1001
{
    public const string Rejection = "too many HTTPS connections for this agent's memory; close those that are unused, send several "
        + "blocking queries over one HTTP/2 connection, or give the agent more memory";

    /// <summary>An HTTP/1 connection with its request, including about 21 KiB in OpenSSL.</summary>
    private const int Http1Bytes = 40 << 10;

    /// <summary>An HTTP/2 connection with one stream. A handshake needs as much.</summary>
    private const int Http2Bytes = 64 << 10;

    /// <summary>OpenSSL needs about 24 KiB for a client certificate. Memory outside the heap is scarcer, so it counts more.</summary>
    private const int CertificateBytes = 32 << 10;

    /// <summary>OpenSSL's input buffer grows by this much for a large record, and keeps that size.</summary>
    private const int LargeRecordBytes = 24 << 10;

    private readonly SemaphoreSlim _slots = new((int)(application.Options.Memory.TlsHandshakeBytes / Http2Bytes));
    private readonly LogThrottle _shortageLog = LogThrottle.OncePer(TimeSpan.FromMinutes(1), time);
    private long _bytes;

    /// <summary>Waits for a slot. Returns null if HTTPS connections are not limited.</summary>
    public async Task<Permit?> EnterAsync(CancellationToken cancellation)
    {
        if (!application.Options.LimitsTlsConnections) return null;
        await _slots.WaitAsync(cancellation);
        return new Permit(this);
    }

    private bool TryExchangeSlot(int bytes)
    {
        long limit = application.Options.ConnectionBytes;
        if (Interlocked.Add(ref _bytes, bytes) <= limit)
        {
            _slots.Release();
            return true;
        }

        Interlocked.Add(ref _bytes, -bytes);
        if (_shortageLog.ShouldLog()) HttpLog.TooManyTlsConnections(logger, limit >> 20);
        return false;
    }

    /// <summary>One connection's slot, or its part of the memory. Not thread safe.</summary>
    internal sealed class Permit(TlsConnectionLimiter limiter)
    {
        private int _bytes;
        private bool _hasLargeRecord;

        public bool IsTemporary => _bytes == 0;

        /// <summary>Lets the connection stay open, if there is memory for it.</summary>
        public void NoteHandshake(bool isHttp2, bool hasCertificate)
        {
            int bytes = (isHttp2 ? Http2Bytes : Http1Bytes) + (hasCertificate ? CertificateBytes : 0);
            if (limiter.TryExchangeSlot(bytes)) _bytes = bytes;
        }

        /// <summary>Counts the growth even beyond the limit, so that fewer new connections stay open.</summary>
        public void NoteLargeRecord()
        {
            if (_hasLargeRecord || IsTemporary) return;
            _hasLargeRecord = true;
            _bytes += LargeRecordBytes;
            Interlocked.Add(ref limiter._bytes, LargeRecordBytes);
        }

        /// <summary>Must be called exactly once.</summary>
        public void Release()
        {
            if (IsTemporary) limiter._slots.Release();
            else Interlocked.Add(ref limiter._bytes, -_bytes);
        }
    }
}
