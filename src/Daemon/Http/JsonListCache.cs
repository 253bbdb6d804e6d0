using System.Collections.Concurrent;
using System.Text.Json;
using Consul.Fast.Daemon.Rpc;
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

    private readonly ConcurrentDictionary<string, Answer> _answers = new(StringComparer.Ordinal);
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
        memory.Join(_answers.Clear);
    }

    /// <summary>Responds 200 with the list.</summary>
    /// <param name="exchange">The request.</param>
    /// <param name="read">The query that produced the list.</param>
    /// <param name="key">Identifies the query; each distinct query has its own entry.</param>
    /// <param name="items">The list. It is retained and must never change.</param>
    public async ValueTask SendAsync(HttpExchange exchange, QueryRequest read, string key, IReadOnlyList<T> items)
    {
        // Rows from a remote server are new objects each time, so no later request could reuse the entry.
        if (items.Count == 0 || exchange.IsPretty || !read.IsAnsweredHere)
        {
            await exchange.JsonListAsync(items, _write);
            return;
        }

        Answer answer = Find(key, items);
        byte[] text = answer.Text.Ready ?? await MakeAsync(key, answer, answer.Text, RenderAsync);
        if (!exchange.Compresses(text.Length)) exchange.SharedJson(text, isGzip: false);
        else exchange.SharedJson(answer.Gzip.Ready ?? await MakeAsync(key, answer, answer.Gzip, CompressAsync), isGzip: true);
    }

    /// <summary>Returns the entry for these rows, creating it if necessary. Its JSON may not be encoded yet.</summary>
    private Answer Find(string key, IReadOnlyList<T> items)
    {
        Answer? made = null;
        while (true)
        {
            bool exists = _answers.TryGetValue(key, out Answer? answer);
            if (exists && answer!.IsOf(items, _same)) return answer;
            made ??= new Answer(items);
            if (exists ? _answers.TryUpdate(key, made, answer!) : _answers.TryAdd(key, made)) return made;
        }
    }

    /// <summary>Produces the plain or gzip form of an entry, or waits for another request that is producing it.</summary>
    private async ValueTask<byte[]> MakeAsync(string key, Answer answer, SharedBytes form, Func<Answer, ValueTask<byte[]>> make)
    {
        if (!form.TryClaim()) return await form.WaitAsync();
        try
        {
            byte[] bytes = await make(answer);
            form.Complete(bytes);
            _memory.Note(bytes.Length + EntryBytes + (answer.Items.Count * IntPtr.Size));
            return bytes;
        }
        catch (Exception exception)
        {
            _answers.TryRemove(KeyValuePair.Create(key, answer));
            form.Fail(exception);
            throw;
        }
    }

    private async ValueTask<byte[]> RenderAsync(Answer answer)
    {
        if (answer.Items.Count >= PayloadWork.LargeListRows) await HeavyWorkQueue.Payloads.EnterAsync();
        else if (answer.Items.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        var buffer = new PooledBuffer();
        try
        {
            while (!PayloadWork.TryWriteJson(buffer, pretty: false, answer.Items, _write)) await HeavyWorkQueue.Payloads.EnterAsync();
            return buffer.WrittenSpan.ToArray();
        }
        finally
        {
            buffer.Clear();
        }
    }

    private static ValueTask<byte[]> CompressAsync(Answer answer) => GzipBody.CompressAsync(answer.Text.Ready);

    private sealed class Answer(IReadOnlyList<T> items)
    {
        public IReadOnlyList<T> Items => items;

        public SharedBytes Text { get; } = new();

        public SharedBytes Gzip { get; } = new();

        public bool IsOf(IReadOnlyList<T> asked, Func<T, T, bool> same)
        {
            if (ReferenceEquals(items, asked)) return true;
            if (asked.Count != items.Count) return false;
            for (int i = 0; i < items.Count; i++)
            {
                if (!same(items[i], asked[i])) return false;
            }

            return true;
        }
    }
}
