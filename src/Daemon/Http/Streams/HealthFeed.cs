using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Subscriptions;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>
/// The events of a service's instances: the differences between successive states of its view. An event may combine several commits. No
/// history is retained, so a stream at any index but the current one catches up with a resync.
/// </summary>
/// <param name="views">Null if the streaming backend is disabled; the feed then uses blocking queries.</param>
/// <param name="service">Names the service, its datacenter and the token.</param>
/// <param name="filter">Null selects all instances.</param>
/// <param name="usesWanAddresses">Whether <c>translate_wan_addrs</c> applies.</param>
internal sealed class HealthFeed(
    RpcServices services, ServiceViews? views, ServiceSpecificRequest service, Predicate<CheckServiceNode>? filter, bool usesWanAddresses)
    : IEventFeed
{
    /// <summary>The selected instances that the next event is relative to; null until the first catch-up.</summary>
    private Selection? _current;

    public async ValueTask<RpcResult<EventBatch>> CatchUpAsync(StreamPosition position, CancellationToken cancellation)
    {
        if (Volatile.Read(ref _current) is null)
        {
            RpcResult<Selection> first = await ReadAsync(index: 0, StreamTopic.RetryTime, cancellation);
            if (first.Error is { } error) return RpcResult<EventBatch>.Fail(error);
            Interlocked.CompareExchange(ref _current, first.Value, null);
        }

        Selection current = Volatile.Read(ref _current)!;
        return position == current.Position ? new EventBatch(position, []) : await EncodeResyncAsync(current);
    }

    public async ValueTask<RpcResult<EventBatch>> FollowAsync(StreamPosition position, TimeSpan wait, CancellationToken cancellation)
    {
        RpcResult<Selection> read = await ReadAsync(position.Index, wait, cancellation);
        if (read.Error is { } error) return RpcResult<EventBatch>.Fail(error);
        Selection next = read.Value;
        Selection before = Interlocked.Exchange(ref _current, next)!;
        if (!Thread.CurrentThread.IsThreadPoolThread) await ConnectionThread.LeaveAsync();
        List<SubscriptionEvent> changes = InstanceChanges.Between(before.Instances, next.Instances, next.Index, HasChanged);
        // After a snapshot restore, the instances can change without a higher index.
        if (next.Index < before.Index || (next.Index == before.Index && changes.Count > 0)) return await EncodeResyncAsync(next);
        if (changes.Count == 0) return new EventBatch(next.Position, []);
        var change = new HealthChange(next.Index, [.. changes.Select(Describe)]);
        return new EventBatch(next.Position, [EventEncoder.Change(next.Position, change, RecordJson.Write)]);
    }

    /// <summary>Compares by content, because all rows are decoded again when a view resubscribes.</summary>
    private static bool HasChanged(CheckServiceNode before, CheckServiceNode now) =>
        !RowIdentity.Comparer.Equals(before, now) && !ToJson(before).SequenceEqual(ToJson(now));

    private static ReadOnlySpan<byte> ToJson(CheckServiceNode instance)
    {
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json, JsonLayout.Compact)) RecordJson.Write(writer, instance);
        return json.WrittenSpan;
    }

    private async ValueTask<RpcResult<Selection>> ReadAsync(ulong index, TimeSpan wait, CancellationToken cancellation)
    {
        var request = new ServiceSpecificRequest
        {
            ServiceName = service.ServiceName,
            Datacenter = service.Datacenter,
            Token = service.Token,
            AllowStale = true,
            MinQueryIndex = index,
            MaxQueryTime = wait,
            Cancellation = cancellation,
        };
        if (views is null)
        {
            RpcResult<IReadOnlyList<CheckServiceNode>> list = await services.CallAsync(HealthMethods.ServiceNodes, request);
            return list.Error is null ? await SelectAsync(list.Meta.Index, list.Value) : RpcResult<Selection>.Fail(list.Error);
        }

        RpcResult<ServiceState> state = await views.WaitAsync(views.Open(request, await views.ResolveAsync(request), out _), request);
        return state.Error is null ? await SelectAsync(state.Value.Index, state.Value.Instances) : RpcResult<Selection>.Fail(state.Error);
    }

    private async ValueTask<RpcResult<Selection>> SelectAsync(ulong index, IReadOnlyList<CheckServiceNode> instances)
    {
        RpcResult<IReadOnlyList<CheckServiceNode>> selected = await FilterRunner.SelectAsync(instances, filter);
        return selected.Error is { } error
            ? RpcResult<Selection>.Fail(error)
            : RpcResult<Selection>.Ok(new Selection(Math.Max(index, 1), selected.Value));
    }

    private async ValueTask<EventBatch> EncodeResyncAsync(Selection selection)
    {
        if (selection.Instances.Count >= ConnectionThread.LongList) await HeavyWorkQueue.Payloads.EnterAsync();
        var resync = new HealthResync(selection.Index, [.. selection.Instances.Select(Translate)]);
        return EventEncoder.Resync(selection.Position, resync, RecordJson.Write);
    }

    private InstanceChange Describe(SubscriptionEvent change) =>
        new(change.Instance!.Node.Name, change.Instance.Service.Id, change.Kind == EventKind.Register ? Translate(change.Instance) : null);

    private CheckServiceNode Translate(CheckServiceNode instance) => usesWanAddresses ? WanAddresses.Translate(instance) : instance;

    private sealed record Selection(ulong Index, IReadOnlyList<CheckServiceNode> Instances)
    {
        public StreamPosition Position => new(Index, "");
    }
}
