using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary>
/// A KV client for commands that coordinate through keys. Errors are thrown as <see cref="CallFailedException"/>, with <c>doing</c> as the
/// message prefix.
/// </summary>
internal sealed class KeyClient(ConsulClient client)
{
    /// <summary>Returns the API path of a key.</summary>
    public static string GetPath(string key) => "/v1/kv/" + QueryText.EscapePath(key);

    /// <summary>Returns the entry, or null if it does not exist, and the query index.</summary>
    public async Task<(KvPair? Pair, ulong Index)> GetAsync(
        string key, KeyWait wait, string doing, CancellationToken cancellation = default)
    {
        (KvPair[] pairs, ulong index) = await ReadAsync(key, wait.ToQuery(), KvPair.ReadAll, doing, cancellation);
        return (pairs.FirstOrDefault(), index);
    }

    public Task<(KvPair[] Pairs, ulong Index)> ListAsync(
        string prefix, KeyWait wait, string doing, CancellationToken cancellation = default) =>
        ReadAsync(prefix, wait.ToQuery().Add("recurse"), KvPair.ReadAll, doing, cancellation);

    public Task<(string[] Keys, ulong Index)> KeysAsync(
        string prefix, KeyWait wait, string doing, CancellationToken cancellation = default) => ReadAsync(
            prefix, wait.ToQuery().Add("keys"), static root => root.Items().Select(static key => key.Text()).ToArray(), doing,
            cancellation);

    /// <summary>
    /// Writes the entry and acquires its lock. Returns false if another session holds the lock or a lock-delay is in effect.
    /// </summary>
    public Task<bool> AcquireAsync(string key, byte[] value, ulong flags, string session, string doing) =>
        WriteAsync(key, value, new QueryText().Add("acquire", session), flags, doing);

    /// <summary>Releases the lock on the entry. Returns false if the session does not hold it.</summary>
    public Task<bool> ReleaseAsync(string key, ulong flags, string session, string doing) =>
        WriteAsync(key, [], new QueryText().Add("release", session), flags, doing);

    /// <summary>
    /// Writes the entry if its modify index equals <paramref name="index"/>. An index of 0 requires that the entry does not exist.
    /// </summary>
    public Task<bool> SwapAsync(string key, byte[] value, ulong flags, ulong index, string doing) =>
        WriteAsync(key, value, new QueryText().Add("cas", index.ToString(CultureInfo.InvariantCulture)), flags, doing);

    /// <summary>Deletes the entry if its modify index equals <paramref name="index"/>.</summary>
    public Task<bool> DeleteUnchangedAsync(string key, ulong index, string doing) =>
        DeleteAsync(key, new QueryText().Add("cas", index.ToString(CultureInfo.InvariantCulture)), doing);

    public Task DeleteAsync(string key, string doing) => DeleteAsync(key, new QueryText(), doing);

    public Task DeleteTreeAsync(string prefix, string doing) => DeleteAsync(prefix, new QueryText().Add("recurse"), doing);

    /// <summary>Returns the API path for a read or delete. Strips a leading slash, because keys never start with one.</summary>
    private static string GetLenientPath(string key) => GetPath(key.StartsWith('/') ? key[1..] : key);

    private static CallFailedException CreateError(string doing, Reply reply) => new(doing + reply.Error, reply.Status is 0 or 500);

    private async Task<(T[] Found, ulong Index)> ReadAsync<T>(
        string key, QueryText query, Func<JsonElement, T[]> read, string doing, CancellationToken cancellation)
    {
        Reply reply = await client.GetAsync(GetLenientPath(key), query, cancellation);
        if (reply.Status == 404) return ([], reply.Index);
        if (reply.Error is not null) throw CreateError(doing, reply);
        return reply.TryRead(read, out T[]? found, out string error) ? (found, reply.Index) : throw new CallFailedException(doing + error);
    }

    private async Task<bool> WriteAsync(string key, byte[] value, QueryText query, ulong flags, string doing)
    {
        if (key.StartsWith('/')) throw new CallFailedException($"{doing}Invalid key. Key must not begin with a '/': {key}");
        query.AddIf(flags != 0, "flags", flags.ToString(CultureInfo.InvariantCulture));
        Reply reply = await client.PutAsync(GetPath(key), query, new ByteArrayContent(value));
        return reply.Error is null ? reply.IsTrue : throw CreateError(doing, reply);
    }

    private async Task<bool> DeleteAsync(string key, QueryText query, string doing)
    {
        Reply reply = await client.DeleteAsync(GetLenientPath(key), query);
        return reply.Error is null ? reply.IsTrue : throw CreateError(doing, reply);
    }
}
