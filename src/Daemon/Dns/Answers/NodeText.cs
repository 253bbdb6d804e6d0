using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Encodes node metadata as TXT records in RFC 1464 format.</summary>
internal static class NodeText
{
    /// <summary>The values of keys with this prefix are emitted verbatim, without the key.</summary>
    private const string PlainPrefix = "rfc1035-";

    /// <param name="owner">Null for the query name.</param>
    public static IEnumerable<ResourceRecord> Create(Node node, byte[]? owner, uint ttl)
    {
        foreach ((string key, string value) in node.Meta ?? SortedMap<string>.Empty)
        {
            bool isPlain = key.StartsWith(PlainPrefix, StringComparison.OrdinalIgnoreCase);
            yield return DnsRecords.Text(owner, ttl, isPlain ? value : Encode(key, value));
        }
    }

    internal static string Encode(string key, string value)
    {
        key = key.Replace("`", "``", StringComparison.Ordinal).Replace("=", "`=", StringComparison.Ordinal);
        string inner = key.Trim(' ');
        int leading = inner.Length == 0 ? key.Length : key.Length - key.TrimStart(' ').Length;
        int trailing = key.Length - inner.Length - leading;
        return $"{Quoted(leading)}{inner}{Quoted(trailing)}={value.Replace("`", "``", StringComparison.Ordinal)}";
    }

    private static string Quoted(int spaces) => string.Concat(Enumerable.Repeat("` ", spaces));
}
