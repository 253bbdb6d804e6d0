using System.Buffers;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Daemon.Dns;

/// <summary>The client and transport of a DNS message.</summary>
/// <param name="IsStream">Whether the message arrived over TCP.</param>
internal readonly record struct DnsRequest(PeerAddress Client, bool IsStream)
{
    /// <summary>The client's own ACL token; empty for the agent's DNS token.</summary>
    public string Token { get => field ?? ""; init; }

    /// <summary>The address that a datagram was sent to, which must be the source of the response.</summary>
    public PeerAddress Local { get; init; }
}

/// <summary>A DNS query whose lookup is pending. Pooled, with its buffers and its cancellation source.</summary>
internal sealed class PendingQuery
{
    private const int RetainedMax = 8;

    /// <summary>A query whose response was longer is not reused.</summary>
    private const int RetainedBytesMax = 4096;

    private static readonly FreeList<PendingQuery> s_free = new(RetainedMax);

    /// <summary>The message, followed by the response once there is one.</summary>
    private readonly ArrayBufferWriter<byte> _bytes = new();

    private PendingQuery() => Node = new LinkedListNode<PendingQuery>(this);

    public DnsRequest Request { get; private set; }

    public DnsSettings Settings { get; private set; } = null!;

    /// <summary>The arrival time, in <see cref="System.Diagnostics.Stopwatch"/> ticks.</summary>
    public long Start { get; private set; }

    /// <summary>Cancels the lookup when its result is not needed anymore.</summary>
    public CancellationTokenSource Stop { get; } = new();

    /// <summary>The query's place in a <see cref="Listeners.PendingQueryList"/>.</summary>
    public LinkedListNode<PendingQuery> Node { get; }

    /// <summary>The lookup, to be awaited once. Its result is null if the query must be forwarded to the recursors.</summary>
    public ValueTask<EncodedResponse?> Result { get; set; }

    public static PendingQuery Rent(in DnsRequest request, DnsSettings settings, long start)
    {
        PendingQuery pending = s_free.TryTake(out PendingQuery? free) ? free : new PendingQuery();
        (pending.Request, pending.Settings, pending.Start) = (request, settings, start);
        return pending;
    }

    /// <summary>Returns a copy that is valid until <see cref="Return"/>.</summary>
    public ReadOnlyMemory<byte> Copy(ReadOnlySpan<byte> bytes)
    {
        _bytes.Write(bytes);
        return _bytes.WrittenMemory[^bytes.Length..];
    }

    /// <summary>Makes the query available for reuse. No other thread may still cancel it.</summary>
    public void Return()
    {
        if (_bytes.Capacity > RetainedBytesMax || !Stop.TryReset()) return;
        _bytes.ResetWrittenCount();
        (Request, Settings, Result) = (default, null!, default);
        s_free.Return(this);
    }
}
