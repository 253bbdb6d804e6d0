using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>The events of a service: one for each commit that changes an instance which matches the filter before or after it.</summary>
/// <param name="filter">Null selects all instances.</param>
/// <param name="usesWanAddresses">Whether <c>translate_wan_addrs</c> applies.</param>
internal sealed class HealthFeed(FeedSource source, string service, Predicate<CheckServiceNode>? filter, bool usesWanAddresses) : IEventFeed
{
    public async ValueTask<RpcResult<EventBatch>> FollowAsync(StreamPosition position, TimeSpan wait, CancellationToken cancellation)
    {
        var request = new HealthChangesRequest { ServiceName = service };
        RpcResult<HealthChangeSet> result = await source.FetchAsync(HealthMethods.Changes, request, position, wait, cancellation);
        if (result.Error is { } error) return RpcResult<EventBatch>.Fail(error);
        if (!Thread.CurrentThread.IsThreadPoolThread) await ConnectionThread.LeaveAsync();

        HealthChangeSet set = result.Value;
        IReadOnlyList<CheckServiceNode> candidates = set.Resync ? set.Instances : [.. ListVersions(set.Commits)];
        RpcResult<IReadOnlyList<CheckServiceNode>> selected = await FilterRunner.SelectAsync(candidates, filter);
        if (selected.Error is { } invalid) return RpcResult<EventBatch>.Fail(invalid);
        StreamPosition end = StreamPosition.After(set);
        return set.Resync ? await EncodeResyncAsync(end, selected.Value) : EncodeChanges(end, set.Commits, selected.Value);
    }

    public ValueTask<Staleness?> CheckAsync() => source.CheckAsync();

    private static IEnumerable<CheckServiceNode> ListVersions(IReadOnlyList<HealthCommit> commits) =>
        commits.SelectMany(static commit => commit.Updates).SelectMany(static update => new[] { update.Before, update.After })
            .OfType<CheckServiceNode>();

    private async ValueTask<EventBatch> EncodeResyncAsync(StreamPosition position, IReadOnlyList<CheckServiceNode> instances)
    {
        if (instances.Count >= ConnectionThread.LongList) await HeavyWorkQueue.Payloads.EnterAsync();
        return EventEncoder.Resync(position, new HealthResync(position.Index, [.. instances.Select(Translate)]), RecordJson.Write);
    }

    /// <param name="selected">The versions of instances in the commits that match the filter.</param>
    private EventBatch EncodeChanges(StreamPosition end, IReadOnlyList<HealthCommit> commits, IReadOnlyList<CheckServiceNode> selected)
    {
        var matches = new HashSet<CheckServiceNode?>(selected, ReferenceEqualityComparer.Instance);
        var events = new List<EncodedEvent>();
        foreach (HealthCommit commit in commits)
        {
            var changes = new List<InstanceChange>();
            foreach ((CheckServiceNode? before, CheckServiceNode? after) in commit.Updates)
            {
                if (matches.Contains(after)) changes.Add(new InstanceChange(after!.Node.Name, after.Service.Id, Translate(after)));
                else if (matches.Contains(before)) changes.Add(new InstanceChange(before!.Node.Name, before.Service.Id, Instance: null));
            }

            if (changes.Count == 0) continue;
            events.Add(EventEncoder.Change(end with { Index = commit.Index }, new HealthChange(commit.Index, changes), RecordJson.Write));
        }

        return new EventBatch(end, [.. events]);
    }

    private CheckServiceNode Translate(CheckServiceNode instance) => usesWanAddresses ? WanAddresses.Translate(instance) : instance;
}
