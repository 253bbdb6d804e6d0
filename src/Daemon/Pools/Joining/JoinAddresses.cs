using System.Net;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Names;

namespace Consul.Fast.Daemon.Pools;

/// <summary>The result of resolving one join address: the endpoints to try, or an error.</summary>
internal readonly record struct ResolvedJoin(string Text, IReadOnlyList<JoinAddress> Addresses, string? Error);

/// <summary>Resolves a host name, as <see cref="NameResolver"/> does.</summary>
internal delegate ValueTask<NameLookupResult> HostLookup(string host, CancellationToken cancellation);

/// <summary>
/// Resolves user-supplied join addresses: an IP address or host name with an optional port, optionally prefixed by the expected node name
/// and a slash. All addresses of a host are used. Thread safe.
/// </summary>
/// <param name="defaultPort">Returns the local pool's port, which is known once the pool has started.</param>
internal sealed class JoinAddresses(Func<int> defaultPort, HostLookup? lookup = null)
{
    private const string RetryJoinOnly = "discover: cloud auto-join is not supported here, use it in retry_join or retry_join_wan";

    private readonly HostLookup _lookup = lookup ?? NameResolver.Cluster.ResolveAsync;

    /// <summary>Resolves all addresses concurrently. The results are in input order.</summary>
    public Task<ResolvedJoin[]> ResolveAsync(IReadOnlyList<string> texts, CancellationToken cancellation) =>
        Task.WhenAll(texts.Select(text => ResolveAsync(text, cancellation)));

    private async Task<ResolvedJoin> ResolveAsync(string text, CancellationToken cancellation)
    {
        // Cloud auto-join settings may hold credentials, which must not reach a DNS server.
        if (JoinEntry.Parse(text) is { } entry) return Failed(Secrets.RedactJoinAddress(text), entry.Error ?? RetryJoinOnly);
        int slash = text.IndexOf('/', StringComparison.Ordinal);
        if (slash == 0) return Failed(text, "empty node name provided");
        string? node = slash < 0 ? null : text[..slash];
        if (HostPort.Split(text[(slash + 1)..], defaultPort(), out string host, out ushort port) is { } error) return Failed(text, error);
        if (HostPort.TryParseIp(host, out IPAddress address)) return Found(text, [address], port, node);
        if (host.Length == 0 || HostPort.IsLooseIp(host)) return Failed(text, $"lookup {host}: no such host");
        NameLookupResult result = await _lookup(host, cancellation).ConfigureAwait(false);
        return result.Error is null ? Found(text, result.Addresses, port, node) : Failed(text, result.Error);
    }

    private static ResolvedJoin Found(string text, IReadOnlyList<IPAddress> addresses, ushort port, string? node) =>
        new(text, [.. addresses.Distinct().Select(address => new JoinAddress(new IPEndPoint(address, port), node))], null);

    private static ResolvedJoin Failed(string text, string error) => new(text, [], $"Failed to resolve {text}: {error}");
}
