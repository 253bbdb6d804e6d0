using System.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>
/// The rules for metadata of services and nodes, for files, registrations and the catalog alike. They are part of the replicated
/// history: every replica refuses the same.
/// </summary>
public static class ServiceMeta
{
    private const int MaxPairs = 64;
    private const int MaxKeyLength = 128;
    private const int MaxValueLength = 512;
    private const string ReservedPrefix = "consul-";
    private const string WanFederation = "consul-wan-federation";

    /// <param name="kind">Of the service; empty for an ordinary one and for a node. Mesh gateways may have the key for WAN
    /// federation.</param>
    /// <returns>Null, or what is wrong.</returns>
    public static string? Check(string kind, SortedMap<string>? meta)
    {
        ArgumentNullException.ThrowIfNull(kind);
        return Check(meta, key => IsReserved(kind, key));
    }

    /// <summary>Checks metadata that is looked for: it may be what Consul itself gives to nodes.</summary>
    public static string? CheckWanted(SortedMap<string>? meta) => Check(meta, static _ => false);

    private static string? Check(SortedMap<string>? meta, Func<string, bool> isReserved)
    {
        if (meta is null) return null;
        if (meta.Count > MaxPairs) return $"Node metadata cannot contain more than {MaxPairs} key/value pairs";
        foreach ((string key, string value) in meta)
        {
            if (CheckPair(key, value, isReserved) is { } fault) return $"Couldn't load metadata pair ('{key}', '{value}'): {fault}";
        }

        return null;
    }

    private static string? CheckPair(string key, string value, Func<string, bool> isReserved)
    {
        if (key.Length == 0) return "Key cannot be blank";
        if (!key.All(static c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')) return "Key contains invalid characters";
        if (key.Length > MaxKeyLength) return $"Key is too long (limit: {MaxKeyLength} characters)";
        if (isReserved(key)) return $"Key prefix '{ReservedPrefix}' is reserved for internal use";
        // The limit counts bytes, as the reference does.
        return Encoding.UTF8.GetByteCount(value) > MaxValueLength ? $"Value is too long (limit: {MaxValueLength} characters)" : null;
    }

    private static bool IsReserved(string kind, string key) =>
        key.StartsWith(ReservedPrefix, StringComparison.Ordinal) && !(kind == ServiceKinds.MeshGateway && key == WanFederation);
}
