using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>Who wrote a config entry. A person's unknown key may be a typo, while a program's is usually a newer field.</summary>
internal enum EntryAuthor
{
    Person,
    Program,
}

/// <summary>Decides about a key of a config entry that no reader requested.</summary>
internal static class UnknownEntryKey
{
    private const string FailoverPolicies = "failover policies";

    /// <summary>Returns the error for the key, or null if it requests nothing.</summary>
    /// <param name="parent">The path of the object that has the key; empty for the entry itself.</param>
    public static string? GetError(string kind, EntryAuthor author, string parent, string key, object? value)
    {
        // Users write back entries that they have read.
        if (parent.Length == 0 && key is "CreateIndex" or "ModifyIndex" or "Hash" or "Kind" or "kind") return null;
        string name = key.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant();
        string? feature = FindEnterpriseFeature(parent, name);
        bool isNewer = IsNewer(kind, parent, name);
        bool isDefault = IsEmpty(value) || (feature == FailoverPolicies && IsSequential(value));
        if (isDefault && (feature is not null || isNewer || author == EntryAuthor.Program)) return null;
        if (key.EndsWith("namespace", StringComparison.OrdinalIgnoreCase)) feature = "namespaces";
        string remark = feature is not null ? $", {feature} are a consul enterprise feature"
            : isNewer ? ", this field of newer Consul versions is not supported" : "";
        return $"invalid config key \"{(parent.Length == 0 ? key : $"{parent}.{key}")}\"{remark}";
    }

    /// <summary>Returns the feature as a plural noun.</summary>
    private static string? FindEnterpriseFeature(string parent, string name) => name switch
    {
        "SAMENESSGROUP" => "sameness groups",
        "FAILOVERPOLICY" => FailoverPolicies,
        "POLICY" when parent.StartsWith("Failover[", StringComparison.Ordinal) => FailoverPolicies,
        "PRIORITIZEBYLOCALITY" => "locality priorities",
        "RATELIMITS" => "rate limits",
        "EXTAUTHZ" or "EXTPROC" => "external filters",
        "CREDENTIALINJECTION" or "CREDENTIAL" => "injected credentials",
        "DESTINATIONPORT" => "named ports in the service mesh",
        "AI" => "AI settings",
        _ => null,
    };

    /// <summary>Returns whether the key is a field that the community edition has added since 1.21.4.</summary>
    private static bool IsNewer(string kind, string parent, string name) => name switch
    {
        "ECDHCURVES" or "MAXREQUESTHEADERSKB" => true,
        "CONSECUTIVE5XX" or "CONSECUTIVEGATEWAYFAILURE" or "ENFORCINGCONSECUTIVEGATEWAYFAILURE" => true,
        "PASSIVEHEALTHCHECK" => parent.EndsWith("Limits", StringComparison.Ordinal),
        "TLS" or "SDS" or "DEFAULTS" when kind == ConfigEntryKinds.ApiGateway => true,
        "TLS" or "LIMITS" or "INVERT" => kind is ConfigEntryKinds.HttpRoute or ConfigEntryKinds.TcpRoute,
        _ => false,
    };

    /// <summary>Whether a failover policy only names the default mode, in which the targets are tried in their order.</summary>
    private static bool IsSequential(object? policy) => policy switch
    {
        ConfigObject map => map.Pairs.All(static pair =>
            IsEmpty(pair.Value) || (pair.Key.Equals("Mode", StringComparison.OrdinalIgnoreCase) && pair.Value is "sequential")),
        List<object?> blocks => blocks.TrueForAll(IsSequential),
        _ => false,
    };

    /// <remarks>HCL writes a block as a list with one object.</remarks>
    private static bool IsEmpty(object? value) => value switch
    {
        ConfigObject map => map.Pairs.All(static pair => IsEmpty(pair.Value)),
        List<object?> list => list.TrueForAll(IsEmpty),
        _ => value is null or "" or false or 0L or 0.0,
    };
}
