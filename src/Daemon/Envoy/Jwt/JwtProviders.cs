using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Jwt;

/// <summary>Loads the JWT providers that intentions name. No token satisfies a provider that is missing or invalid.</summary>
internal sealed class JwtProviders(IMeshSnapshot snapshot)
{
    private readonly Dictionary<string, JwtProviderConfigEntry?> _loaded = new(StringComparer.Ordinal);

    /// <summary>Returns whether rules that were generated now would deny valid tokens only because a provider is still loading.</summary>
    /// <remarks>Checks every provider, so that all of them load concurrently.</remarks>
    public static bool AreLoading(IMeshSnapshot snapshot, IEnumerable<Intention> intentions) =>
        FindNames(intentions).Where(name => snapshot.IsLoading(CreateQuery(name))).ToArray().Length > 0;

    /// <summary>Returns the valid providers whose tokens can allow a request, sorted by name.</summary>
    public IReadOnlyList<JwtProviderConfigEntry> FindAll(IEnumerable<Intention> intentions) =>
    [
        .. FindNames(intentions).Select(Find).OfType<JwtProviderConfigEntry>().DistinctBy(static provider => provider.Name)
            .OrderBy(static provider => provider.Name, StringComparer.Ordinal),
    ];

    /// <returns>Null if the provider cannot verify tokens.</returns>
    public JwtProviderConfigEntry? Find(string name)
    {
        if (_loaded.TryGetValue(name, out JwtProviderConfigEntry? known)) return known;
        IReadOnlyList<IConfigEntry>? entries = snapshot.Get(CreateQuery(name));
        JwtProviderConfigEntry? provider = name.Length > 0 && entries is [JwtProviderConfigEntry entry] ? entry : null;
        string? problem = provider is null ? "its config entry is missing or the ACL token cannot read it" : FindProblem(provider);
        if (problem is not null && !snapshot.IsLoading(CreateQuery(name)))
            snapshot.Warn($"intentions accept no token of the JWT provider {GoText.Quote(name)}, because {problem}");
        return _loaded[name] = problem is null ? provider : null;
    }

    /// <summary>Returns why no token can satisfy the provider, or null.</summary>
    public static string? FindProblem(JwtProviderConfigEntry provider) => provider switch
    {
        { Issuer: "" } => "it has no Issuer",
        // Envoy ignores the field, and would then accept keys from any server.
        { KeySet.Remote.Cluster.Trust.CaCertificateProviderInstance: not null } =>
            "Envoy does not implement CaCertificateProviderInstance; set TrustedCA instead",
        _ => JwtValues.FindProblems(provider).FirstOrDefault(),
    };

    /// <summary>A deny applies regardless of the token, so its requirement needs no provider.</summary>
    private static IEnumerable<string> FindNames(IEnumerable<Intention> intentions) =>
        from intention in intentions
        where IntentionDecision.IsPerRequest(intention)
        from requirement in (intention.Permissions ?? []).Where(static permission => permission.Action == SourceIntention.Allow)
            .Select(static permission => permission.Jwt).Prepend(intention.Jwt)
        from provider in requirement?.Providers ?? []
        select provider.Name;

    private static ConfigEntriesQuery CreateQuery(string name) => new(ConfigEntryKinds.JwtProvider, name);
}
