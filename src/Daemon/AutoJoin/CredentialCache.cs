using System.Globalization;
using Consul.Fast.Daemon.Json.Trees;

namespace Consul.Fast.Daemon.AutoJoin;

/// <summary>Caches the responses of credential services in memory until shortly before they expire. Thread safe.</summary>
internal sealed class CredentialCache(TimeProvider time)
{
    private static readonly TimeSpan s_margin = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Cached> _entries = new(StringComparer.Ordinal);

    /// <summary>Parses an expiry time. A missing or invalid time counts as expired, so its credentials are not reused.</summary>
    public static DateTimeOffset ParseExpiry(string text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset expiry)
            ? expiry : DateTimeOffset.MinValue;

    /// <param name="identity">Distinguishes the credentials from those of other entries.</param>
    /// <param name="expiry">Returns the time at which a response expires.</param>
    public async Task<DataNode> GetAsync(string identity, Func<Task<DataNode>> fetch, Func<DataNode, DateTimeOffset> expiry)
    {
        lock (_gate)
        {
            if (_entries.TryGetValue(identity, out Cached? cached) && time.GetUtcNow() + s_margin < cached.Expiry) return cached.Response;
        }

        DataNode response = await fetch().ConfigureAwait(false);
        var fetched = new Cached(response, expiry(response));
        lock (_gate)
        {
            // An edited configuration file changes the identity, so the old entry would never be replaced.
            foreach ((string key, Cached old) in _entries)
            {
                if (old.Expiry <= time.GetUtcNow()) _entries.Remove(key);
            }

            _entries[identity] = fetched;
        }

        return response;
    }

    public void Clear()
    {
        lock (_gate) _entries.Clear();
    }

    private sealed record Cached(DataNode Response, DateTimeOffset Expiry);
}
