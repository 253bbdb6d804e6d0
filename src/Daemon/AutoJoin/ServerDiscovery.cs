using System.Collections.Concurrent;
using System.Net;
using Consul.Fast.Daemon.AutoJoin.Providers;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net;
using Consul.Fast.Net.Names;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.AutoJoin;

/// <summary>Resolves cloud auto-join entries. Thread safe.</summary>
internal sealed class ServerDiscovery(DiscoveryEnvironment environment) : IServerDiscovery
{
    /// <summary>A file on an unresponsive disk blocks one thread, and must not block the other entries.</summary>
    private const int BlockingThreadsMax = 4;

    private readonly CredentialCache _credentials = new(environment.Time);
    private readonly WorkQueue _blocking = new("auto-join", BlockingThreadsMax);

    /// <summary>The lookups that outlasted their join attempt; at most one for each configured entry.</summary>
    private readonly ConcurrentDictionary<(string Cluster, string Entry), Task<string[]>> _slowLookups = new();

    /// <remarks>A slow entry is omitted if others have addresses. Its lookup continues, and a later call returns the result.</remarks>
    public async Task<IReadOnlyList<string>> ExpandAsync(
        string cluster, IReadOnlyList<string> entries, ILogger logger, CancellationToken cancellation)
    {
        if (!entries.Any(Secrets.HasJoinSettings)) return entries;
        Task<string[]>[] lookups = [.. entries.Select((text, index) =>
            _slowLookups.TryRemove((cluster, text), out Task<string[]>? earlier) && !earlier.IsCanceled
                ? earlier : ExpandOneAsync(text, index))];
        await WaitForAddressesAsync(lookups, cancellation).ConfigureAwait(false);
        List<string> found = [];
        foreach ((string text, Task<string[]> lookup) in entries.Zip(lookups))
        {
            if (lookup.IsCompleted) found.AddRange(await lookup.ConfigureAwait(false));
            else _slowLookups[(cluster, text)] = lookup;
        }

        return [.. found.Distinct()];

        async Task<string[]> ExpandOneAsync(string text, int index)
        {
            if (JoinEntry.Parse(text) is not { } entry) return [text];
            try
            {
                string[] addresses = await DiscoverAsync(entry, logger, cancellation).ConfigureAwait(false);
                string servers = string.Join(' ', addresses);
                logger.DiscoveredServers(cluster, servers);
                return addresses;
            }
            catch (DiscoveryException ex)
            {
                logger.CannotDiscover(cluster, entry.IsMalformed ? $"entry {index + 1}" : Secrets.RedactJoinAddress(text), ex.Message);
                return [];
            }
        }
    }

    /// <summary>Returns the distinct IP addresses that an entry finds, each with an optional port.</summary>
    /// <exception cref="DiscoveryException">The entry is invalid, or its provider failed.</exception>
    public async Task<string[]> DiscoverAsync(JoinEntry entry, ILogger logger, CancellationToken cancellation)
    {
        if (entry.Error is { } error) throw new DiscoveryException(error);
        try
        {
            List<string> found = await QueryAsync(new CloudLookup(entry, environment, _credentials, _blocking, logger, cancellation))
                .ConfigureAwait(false);
            return [.. found.Where(static address => address.Length > 0).Select(Normalize).Distinct()];
        }
        catch (DiscoveryException ex)
        {
            // Cached credentials may have been revoked before their expiry.
            if (ex.Status is 400 or 401 or 403) _credentials.Clear();
            throw new DiscoveryException($"discover-{entry.Provider}: {ex.Message}");
        }
    }

    /// <summary>Returns an IP address with an optional port in join syntax, or null if the text is anything else.</summary>
    public static string? FormatAddress(string text)
    {
        if (HostPort.Split(text, 0, out string host, out ushort port) is not null) return null;
        if (!HostPort.TryParseIp(host, out IPAddress address)) return null;
        string ip = address.ToString();
        return port > 0 ? HostPort.WithPort(ip, port) : ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]" : ip;
    }

    /// <summary>Waits for all lookups, or for one that has addresses and <see cref="DiscoveryEnvironment.SlowEntryWait"/>.</summary>
    private async Task WaitForAddressesAsync(Task<string[]>[] lookups, CancellationToken cancellation)
    {
        Task all = Task.WhenAll(lookups);
        await all.WaitAsync(environment.SlowEntryWait, environment.Time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        List<Task<string[]>> remaining = [.. lookups];
        while (remaining.Count > 0)
        {
            Task<string[]> lookup = await Task.WhenAny(remaining).WaitAsync(cancellation).ConfigureAwait(false);
            if (!lookup.IsCompletedSuccessfully || (await lookup.ConfigureAwait(false)).Length > 0) break;
            remaining.Remove(lookup);
        }

        cancellation.ThrowIfCancellationRequested();
    }

    private static string Normalize(string address) =>
        FormatAddress(address) ?? throw new DiscoveryException("the response contains an invalid IP address");

    private static Task<List<string>> QueryAsync(CloudLookup lookup) => lookup.Entry.Provider switch
    {
        "aws" => AwsProvider.DiscoverAsync(lookup),
        "azure" => AzureProvider.DiscoverAsync(lookup),
        "digitalocean" => DigitalOceanProvider.DiscoverAsync(lookup),
        "gce" => GceProvider.DiscoverAsync(lookup),
        "k8s" => KubernetesProvider.DiscoverAsync(lookup),
        JoinEntry.Exec => ExecProvider.DiscoverAsync(lookup),
        var other => throw new ArgumentException($"no implementation for provider {other}", nameof(lookup)),
    };
}
