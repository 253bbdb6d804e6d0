namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>How the answers of one type are kept.</summary>
/// <param name="Name">As in metrics.</param>
/// <param name="Blocks">Its fetches wait until the answer changes, and requests may do so too.</param>
/// <param name="Refreshes">
/// The next fetch starts when one ends, as long as anybody asks. Such an answer is as new as any, so no request demands an age.
/// </param>
internal sealed record CacheRules(string Name, bool Blocks, bool Refreshes)
{
    /// <summary>The result is the same for every token, so no token is authorized on delivery.</summary>
    public bool IsPublic { get; init; }

    /// <summary>Kept up to date.</summary>
    public static CacheRules Refreshed(string name) => new(name, Blocks: true, Refreshes: true);

    /// <summary>Kept as it was when it was fetched.</summary>
    public static CacheRules Simple(string name) => new(name, Blocks: false, Refreshes: false);
}
