using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Daemon.Dns;

/// <summary>The client and transport of a DNS message.</summary>
/// <param name="IsStream">Whether the message arrived over TCP.</param>
internal readonly record struct DnsRequest(PeerAddress Client, bool IsStream)
{
    /// <summary>The client's own ACL token; empty for the agent's DNS token.</summary>
    public string Token { get => field ?? ""; init; }
}

/// <summary>A DNS query whose lookup is pending.</summary>
/// <param name="start">The arrival time, in <see cref="System.Diagnostics.Stopwatch"/> ticks.</param>
internal sealed class PendingQuery(DnsRequest request, DnsSettings settings, long start)
{
    public DnsRequest Request => request;

    public DnsSettings Settings => settings;

    public long Start => start;

    /// <summary>Cancels the lookup when its result is not needed anymore.</summary>
    public CancellationTokenSource Stop { get; } = new();

    /// <summary>The lookup result, which is null if the query must be forwarded to the recursors.</summary>
    public Task<EncodedResponse?> Result { get; set; } = Task.FromResult<EncodedResponse?>(null);
}
