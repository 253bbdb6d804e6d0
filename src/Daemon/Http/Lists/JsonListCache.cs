using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Caches the JSON encoding of lists, so that each list is encoded once per change. An entry is reused only if the requested list has the
/// same rows; rows are immutable, so the same rows produce the same bytes. Thread safe.
/// </summary>
internal sealed class JsonListCache<T>
{
    /// <summary>The fixed overhead of an entry, in addition to its JSON and one reference per row.</summary>
    private const int EntryBytes = 512;

    private readonly ConcurrentDictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    /// <summary>The entries of a client agent's held lists, which need no key and also expire with their list.</summary>
    private readonly ConditionalWeakTable<IReadOnlyList<T>, Entry> _held = [];

    private readonly ResponseCacheBudget _memory;
    private readonly Action<Utf8JsonWriter, IReadOnlyList<T>> _write;
    private readonly Func<T, T, bool> _same;

    /// <param name="memory">Bounds the memory of cached responses.</param>
    /// <param name="write">Writes the list.</param>
    /// <param name="same">Returns whether two items consist of the same rows; must be cheap.</param>
    public JsonListCache(ResponseCacheBudget memory, Action<Utf8JsonWriter, IReadOnlyList<T>> write, Func<T, T, bool> same)
    {
        _memory = memory;
        _write = write;
        _same = same;
        memory.Join(_entries.Clear);
        memory.Join(_held.Clear);
    }

    /// <summary>Responds 200 with the list.</summary>
    /// <param name="key">Identifies the query; each distinct query has its own entry. Null caches only held lists.</param>
    /// <param name="items">The list. It is retained and must never change.</param>
    public async ValueTask SendAsync(ReadResponse response, string? key, IReadOnlyList<T> items)
    {
        bool isHeld = response.Meta.Origin == ResultOrigin.Held;
        if (isHeld) key = null;
        // Other rows from a remote server are new objects each time, so no later request could reuse the entry.
        if ((key is null && !isHeld) || items.Count == 0 || response.IsPretty || response.Meta.Origin == ResultOrigin.Remote)
        {
            await response.JsonListAsync(items, _write);
            return;
        }

        Entry entry = key is null ? _held.GetValue(items, static rows => new Entry(rows)) : Find(key, items);
        byte[] body = entry.Text.Ready ?? await MakeAsync(key, entry, entry.Text, response, RenderAsync);
        if (body.Length == 0)
        {
            await response.JsonListAsync(items, _write);
            return;
        }

        // Compressing can need twice the size of the body.
        bool isGzip = response.Compresses(body.Length) && body.Length <= response.Options.Replies.BytesMax / 2;
        if (isGzip) body = entry.Gzip.Ready ?? await MakeAsync(key, entry, entry.Gzip, response, static (made, _) => CompressAsync(made));
        await response.SharedJsonAsync(body, isGzip);
    }

    /// <summary>Returns the entry for these rows, creating it if necessary. Its JSON may not be encoded yet.</summary>
    private Entry Find(string key, IReadOnlyList<T> items)
    {
        Entry? made = null;
        while (true)
        {
            bool exists = _entries.TryGetValue(key, out Entry? entry);
            if (exists && RowIdentity.AreSame(entry!.Items, items, _same)) return entry;
            made ??= new Entry(items);
            if (exists ? _entries.TryUpdate(key, made, entry!) : _entries.TryAdd(key, made)) return made;
        }
    }

    /// <summary>Produces the plain or gzip form of an entry, or waits for another request that is producing it.</summary>
    /// <returns>No bytes if they do not fit in the budget. Each request then sends the list in parts.</returns>
    private async ValueTask<byte[]> MakeAsync(
        string? key, Entry entry, SharedBytes form, ReadResponse response, Func<Entry, ReadResponse, ValueTask<byte[]>> make)
    {
        if (!form.TryClaim()) return await form.WaitAsync();
        try
        {
            byte[] bytes = await make(entry, response);
            if (bytes.Length == 0) Remove(key, entry);
            form.Complete(bytes);
            if (bytes.Length > 0) _memory.Note(bytes.Length + EntryBytes + (entry.Items.Count * IntPtr.Size));
            return bytes;
        }
        catch (Exception exception)
        {
            Remove(key, entry);
            form.Fail(exception);
            throw;
        }
    }

    private void Remove(string? key, Entry entry)
    {
        if (key is null) _held.Remove(entry.Items);
        else _entries.TryRemove(KeyValuePair.Create(key, entry));
    }

    private async ValueTask<byte[]> RenderAsync(Entry entry, ReadResponse response)
    {
        IReadOnlyList<T> items = entry.Items;
        bool mayBeSmall = items.Count < PayloadWork.LargeListRows;
        if (mayBeSmall && items.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        var buffer = new PooledBuffer();
        try
        {
            if (mayBeSmall && PayloadWork.TryWriteJson(buffer, pretty: false, items, _write)) return buffer.WrittenSpan.ToArray();
            await HeavyWorkQueue.Payloads.EnterAsync();
            return RenderLarge(items, buffer, response);
        }
        finally
        {
            buffer.Clear();
        }
    }

    private byte[] RenderLarge(IReadOnlyList<T> items, PooledBuffer buffer, ReadResponse response)
    {
        SendShare share = response.Options.Replies.CreateResponseShare();
        try
        {
            SplitReply? split = PayloadWork.WriteLargeJson(buffer, share, output => JsonBody.Write(output, pretty: false, items, _write));
            // An array of the exact size may fit where a doubling buffer did not.
            if (!response.CacheShare.TryHold(split?.Length ?? buffer.WrittenCount)) return [];
            return split?.ToArray() ?? buffer.WrittenSpan.ToArray();
        }
        finally
        {
            share.ReleaseAll();
        }
    }

    private static ValueTask<byte[]> CompressAsync(Entry entry) => GzipBody.CompressAsync(entry.Text.Ready);

    private sealed class Entry(IReadOnlyList<T> items)
    {
        public IReadOnlyList<T> Items => items;

        public SharedBytes Text { get; } = new();

        public SharedBytes Gzip { get; } = new();
    }
}
