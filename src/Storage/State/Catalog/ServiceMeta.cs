using System.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Validates service and node metadata for config files, registrations and the catalog. Runs while the log is applied, so every server must
/// reject the same input.
/// </summary>
public static class ServiceMeta
{
    private const int MaxPairs = 64;
    private const int MaxKeyLength = 128;
    private const int MaxValueLength = 512;
    private const string ReservedPrefix = "consul-";
    private const string WanFederation = "consul-wan-federation";

    /// <param name="kind">The service kind; empty for a typical service or a node. Mesh gateways may use the WAN federation key.</param>
    /// <returns>The validation error, or null.</returns>
    public static string? Check(string kind, SortedMap<string>? meta)
    {
        ArgumentNullException.ThrowIfNull(kind);
        return Check(meta, key => IsReserved(kind, key));
    }

    /// <summary>Validates metadata used as a filter, which may include the reserved keys that Consul sets on nodes.</summary>
    public static string? CheckWanted(SortedMap<string>? meta) => Check(meta, static _ => false);

    private static string? Check(SortedMap<string>? meta, Func<string, bool> isReserved)
    {
        if (meta is null) return null;
        if (meta.Count > MaxPairs) return $"Node metadata cannot contain more than {MaxPairs} key/value pairs";
        foreach ((string key, string value) in meta)
        {
            if (CheckPair(key, value, isReserved) is { } error) return $"Couldn't load metadata pair ('{key}', '{value}'): {error}";
        }

        return null;
    }

    private static string? CheckPair(string key, string value, Func<string, bool> isReserved)
    {
        if (key.Length == 0) return "Key cannot be blank";
        if (!key.All(static c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')) return "Key contains invalid characters";
        if (key.Length > MaxKeyLength) return $"Key is too long (limit: {MaxKeyLength} characters)";
        if (isReserved(key)) return $"Key prefix '{ReservedPrefix}' is reserved for internal use";
        // The limit is in bytes, as in Consul.
        return Encoding.UTF8.GetByteCount(value) > MaxValueLength ? $"Value is too long (limit: {MaxValueLength} characters)" : null;
    }

    private static bool IsReserved(string kind, string key) =>
        key.StartsWith(ReservedPrefix, StringComparison.Ordinal) && !(kind == ServiceKinds.MeshGateway && key == WanFederation);
}
