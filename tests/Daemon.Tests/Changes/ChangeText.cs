using System.Text;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>Builds requests, and describes replies as text: <c>key=value</c> for an entry, and only the key for a deletion.</summary>
internal static class ChangeText
{
    /// <summary>A key that ends in a slash, or is empty, is a prefix.</summary>
    public static KvChangesRequest Request(string key, ulong index, string view = "", string token = "") => new()
    {
        Key = Encoding.UTF8.GetBytes(key),
        Recurse = key.Length == 0 || key.EndsWith('/'),
        MinQueryIndex = index,
        View = view,
        Token = token,
    };

    public static string Format(KvRow entry) => $"{Encoding.UTF8.GetString(entry.Key)}={Encoding.UTF8.GetString(entry.Value)}";

    public static string Format(KvCommit commit) =>
        string.Join(' ', commit.Changes.Select(static change => change.Entry is null ? Encoding.UTF8.GetString(change.Key) : Format(change.Entry)));

    /// <summary>Returns the error, <c>resync</c> with the entries, or the commits separated by semicolons.</summary>
    public static string Format(RpcResult<KvChangeSet> result) => result.Error ?? (result.Value.Resync
        ? string.Join(' ', result.Value.Entries.Select(Format).Prepend("resync"))
        : string.Join("; ", result.Value.Commits.Select(Format)));
}
