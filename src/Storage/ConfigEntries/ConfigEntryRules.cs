using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>
/// Normalizes and validates a single config entry. Servers run these checks before writing the entry; consistency with other entries is
/// checked when the log is applied.
/// </summary>
public static class ConfigEntryRules
{
    internal const string NameRequired = "Name is required";
    internal const string WildcardPeer = "Peer cannot be a wildcard";

    /// <summary>Creates an empty entry of the given kind, or returns null if the kind is unknown.</summary>
    public static IConfigEntry? Create(string kind, string name) => ConfigEntryKinds.Find(kind)?.Create(name);

    /// <summary>Returns the error for an unknown kind.</summary>
    public static string InvalidKind(string kind) => LaterKind(kind) ?? $"invalid config entry kind: {kind}";

    /// <summary>Returns the error for a kind that only later Consul versions support, or null for any other kind.</summary>
    public static string? LaterKind(string kind) => kind switch
    {
        "sameness-group" or "rate-limit" or "inference-gateway" =>
            $"Config entry kind \"{kind}\" is not supported: it is a Consul Enterprise feature.",
        "control-plane-request-limit" => $"Config entry kind \"{kind}\" is not supported.",
        _ => null,
    };

    /// <summary>
    /// Checks the name given for a kind that has only one entry. Call before <see cref="Create"/> or <see cref="Normalize"/>, which
    /// replace any name with that entry's name. An empty name is valid.
    /// </summary>
    /// <returns>The error, or null.</returns>
    public static string? CheckSingletonName(string kind, string name)
    {
        string? only = ConfigEntryKinds.Find(kind)?.Declaration.SingletonName;
        return only is null || name.Length == 0 || name.Equals(only, StringComparison.OrdinalIgnoreCase)
            ? null : $"invalid name ({GoText.Quote(name)}), only \"{only}\" is supported for {kind}";
    }

    /// <summary>Returns the normalized form in which the entry is stored.</summary>
    public static IConfigEntry Normalize(IConfigEntry entry) => entry.Normalize();

    /// <param name="entry">A normalized entry.</param>
    /// <returns>The validation error, or null.</returns>
    public static string? Check(IConfigEntry entry)
    {
        // The kinds of Consul 1.10 check their name and metadata themselves, in Consul's order.
        if (!ConfigEntryLevels.IsNewerKind(entry.EntryKind)) return entry.Check();
        return entry.Name.Length == 0 ? NameRequired : entry.Check() ?? MetaRules.Check(entry.Meta);
    }

    /// <summary>Returns whether two entries are equal, ignoring their indexes.</summary>
    public static bool Same(IConfigEntry left, IConfigEntry right) => RecordEquality.SameConfigEntry(left, right);

    /// <summary>Removes a splitter's header blocks if all of them are empty, so that the entry needs no state level.</summary>
    public static IConfigEntry WithoutEmptyHeaders(IConfigEntry entry) =>
        entry is ServiceSplitterConfigEntry { Splits: { } splits } splitter
        && splits.All(static split => (OptionalBlock.OrNull(split.RequestHeaders) ?? OptionalBlock.OrNull(split.ResponseHeaders)) is null)
            ? splitter with { Splits = [.. splits.Select(static split => split with { RequestHeaders = null, ResponseHeaders = null })] }
            : entry;

    /// <summary>Returns the other services that an entry references.</summary>
    public static IEnumerable<string> OtherServices(IConfigEntry entry) =>
        RelatedServices.Find(entry).Where(service => service != entry.Name);

    /// <summary>Returns warnings to log about settings that may cause problems later.</summary>
    public static IEnumerable<string> Warnings(IConfigEntry entry) =>
        from service in (entry as TerminatingGatewayConfigEntry)?.Services ?? []
        where service.Sni.Length == 0 && service.CaFile.Length + service.CertFile.Length + service.KeyFile.Length > 0
        select $"TLS is configured but SNI is not set for service \"{service.Name}\". "
            + "Enabling SNI is strongly recommended when using TLS.";
}
