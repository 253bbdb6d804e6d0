using System.Text.Json;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>The events of a key or prefix: one for each commit in the servers' change log.</summary>
/// <remarks>The topic already shares this feed among its streams, so <see cref="KvChangeFeeds"/> would only add memory.</remarks>
internal sealed class KvFeed(FeedSource source, byte[] key, bool recurse) : IEventFeed
{
    public async ValueTask<RpcResult<EventBatch>> FollowAsync(StreamPosition position, TimeSpan wait, CancellationToken cancellation)
    {
        var request = new KvChangesRequest { Key = key, Recurse = recurse };
        return await EncodeAsync(await source.FetchAsync(KvsMethods.Changes, request, position, wait, cancellation));
    }

    public ValueTask<Staleness?> CheckAsync() => source.CheckAsync();

    private static async ValueTask<RpcResult<EventBatch>> EncodeAsync(RpcResult<KvChangeSet> result)
    {
        if (result.Error is { } error) return RpcResult<EventBatch>.Fail(error);
        KvChangeSet set = result.Value;
        StreamPosition end = StreamPosition.After(set);
        if (set.Resync)
        {
            await HeavyWorkQueue.Payloads.EnterAsync();
            return EventEncoder.Resync(end, set, WriteResync);
        }

        if (!Thread.CurrentThread.IsThreadPoolThread) await ConnectionThread.LeaveAsync();
        return new EventBatch(
            end, [.. set.Commits.Select(commit => EventEncoder.Change(end with { Index = commit.Index }, commit, KvChangeJson.Write))]);
    }

    private static void WriteResync(Utf8JsonWriter writer, KvChangeSet set)
    {
        writer.WriteStartObject();
        writer.WriteNumber("Index"u8, set.Index);
        writer.WriteStartArray("Entries"u8);
        foreach (KvRow entry in set.Entries) RecordJson.Write(writer, entry);
        writer.WriteEndArray();
        writer.WriteEndObject();
    }
}
