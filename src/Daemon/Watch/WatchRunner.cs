using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Watch;

/// <summary>A new result for a handler.</summary>
/// <param name="Index">The result's index, or 0 if it has none.</param>
/// <param name="Json">The result as one line of JSON, with a trailing newline.</param>
internal readonly record struct WatchResult(ulong Index, ReadOnlyMemory<byte> Json);

/// <summary>The last result that a watch has passed to its handler.</summary>
internal sealed class WatchProgress
{
    /// <summary>Its index and hash. Null before the first result and after an error, so that the next result is treated as new.</summary>
    public (ulong Index, string Hash)? Seen { get; set; }

    public ReadOnlyMemory<byte> Last { get; set; }
}

/// <summary>Runs a watch plan: sends blocking queries to the agent, and passes each new result to the handler in order.</summary>
/// <param name="handle">Runs the handler. No query is sent until it completes.</param>
/// <param name="failed">Called with the error of a failed query and the delay before the retry.</param>
internal sealed class WatchRunner(
    WatchPlan plan, ConsulClient client, Func<WatchResult, Task> handle, Action<string, TimeSpan> failed, TimeProvider time)
{
    private static readonly TimeSpan RetryFirst = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(180);

    /// <summary>The minimum interval between queries if the agent returns without blocking.</summary>
    private static readonly TimeSpan QueryIntervalMin = TimeSpan.FromMilliseconds(500);

    private static readonly JsonWriterOptions s_json = JsonLayout.Compact;

    /// <summary>What the handler has already received. Set it to continue the work of an earlier runner.</summary>
    public WatchProgress Progress { private get; init; } = new();

    /// <summary>Runs until <paramref name="stop"/> is cancelled and any running handler has finished.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        int failures = 0;
        try
        {
            while (!stop.IsCancellationRequested)
            {
                long startedAt = time.GetTimestamp();
                Reply reply = await QueryAsync(stop).ConfigureAwait(false);
                // Yield, because responses complete on the I/O thread that serves all connections.
                await Task.Yield();
                stop.ThrowIfCancellationRequested();
                if (Read(reply, out ReadOnlyMemory<byte> json) is { } error)
                {
                    failures++;
                    Progress.Seen = null;
                    TimeSpan retry = RetryFirst * Math.Min((double)failures * failures, RetryMax / RetryFirst);
                    failed(error, retry);
                    await Task.Delay(retry, time, stop).ConfigureAwait(false);
                    continue;
                }

                failures = 0;
                (ulong, string)? before = Progress.Seen;
                Progress.Seen = plan.Query.ByHash ? (0, reply.ContentHash) : (reply.Index, "");
                if (before == Progress.Seen)
                {
                    if (time.GetElapsedTime(startedAt) < QueryIntervalMin)
                        await Task.Delay(QueryIntervalMin, time, stop).ConfigureAwait(false);
                    continue;
                }

                // Many objects share an index, so it may have advanced for an unrelated change.
                if (before is not null && json.Span.SequenceEqual(Progress.Last.Span)) continue;
                Progress.Last = json;
                await handle(new WatchResult(Progress.Seen.Value.Index, json)).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The query was cancelled.
        }
        catch (Exception)
        {
            // The handler may have missed the last result, so a restart must pass it again.
            Progress.Seen = null;
            throw;
        }
    }

    private Task<Reply> QueryAsync(CancellationToken stop)
    {
        if (plan.Query.Error is { } error) return Task.FromResult(Reply.Unreachable(error));
        var query = new QueryText().AddIf(plan.Query.Stale, "stale");
        foreach ((string name, string value) in plan.Query.Parameters) query.Add(name, value);
        if (Progress.Seen is { Index: > 0 } seen) query.Add("index", $"{seen.Index}");
        if (Progress.Seen is { Hash.Length: > 0 } known) query.Add("hash", known.Hash);
        return client.GetAsync(plan.Query.Path, query, stop);
    }

    /// <summary>Converts the response to the handler's JSON. Returns an error message, or null on success.</summary>
    private string? Read(Reply reply, out ReadOnlyMemory<byte> json)
    {
        json = "null\n"u8.ToArray();
        if (reply.Status == 404 && plan.Query.MayBeMissing) return null;
        if (!reply.TryRead(Write, out ArrayBufferWriter<byte>? written, out string error)) return error;
        json = written.WrittenMemory;
        return null;
    }

    private ArrayBufferWriter<byte> Write(JsonElement response)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, s_json)) plan.Query.Shape(Progress.Seen?.Index ?? 0).Write(writer, response);
        buffer.Write("\n"u8);
        return buffer;
    }
}
