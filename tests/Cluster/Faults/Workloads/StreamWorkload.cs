using System.Text;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// Streams must deliver every commit once, whole and in order, or send a resync. Each commit writes the same link to two keys and to a
/// service's tag. A link has the form <c>PREVIOUS&gt;NEXT</c>, so a follower can tell whether it continues what the follower holds.
/// </summary>
internal sealed class StreamWorkload(Round round) : Workload
{
    private readonly string _prefix = $"{round.Name}/chain/";
    private readonly List<ChainFollower> _followers = [];
    private int _lastNumber;

    public override async Task StartAsync()
    {
        await round.RetryAsync(CreateCommit(">0", index: null));
        _followers.AddRange(
        [
            Follow($"stream/kv/{_prefix}?recurse", rows: 2), Follow($"stream/kv/{_prefix}?recurse&stale", rows: 2),
            Follow($"kv/{_prefix}?recurse&changes", rows: 2), Follow($"kv/{_prefix}?recurse&changes&stale", rows: 2),
            Follow($"stream/health/service/{round.Name}", rows: 1),
        ]);
        foreach (ChainFollower follower in _followers) _ = round.Spawn(follower.FollowAsync);
        await round.UntilAsync(() => _followers.All(follower => follower.Head == "0"), "all streams have started");
        round.Repeat(0.3, random => TryAppendAsync(random.Pick(round.Deployment.Agents)));
    }

    public override async Task CheckAsync()
    {
        // After this commit, the compare-and-set of any delayed commit fails.
        await round.UntilAsync(() => TryAppendAsync(round.Leader), "the last link is written");
        await Task.WhenAll(_followers.Select(follower => follower.CheckAsync(head: $"{_lastNumber}")));
    }

    private ChainFollower Follow(string path, int rows) => new(round, new ChangeFeed(round, ApiRequest.Get(path)), rows);

    private async Task<bool> TryAppendAsync(ClusterAgent agent)
    {
        TimeSpan timeout = TimeSpan.FromSeconds(1);
        ApiResponse read = await round.Api.SendAsync(agent, ApiRequest.Get($"kv/{_prefix}a") with { Timeout = timeout });
        if (!read.IsOk) return false;
        JsonElement entry = read.Json[0];
        string link = $"{ApiResponse.DecodeValue(entry).Split('>')[1]}>{++_lastNumber}";
        ApiRequest commit = CreateCommit(link, entry.GetProperty("ModifyIndex").GetUInt64()) with { Timeout = timeout };
        if (!(await round.Api.SendAsync(agent, commit)).IsOk) return false;
        ReportProgress();
        return true;
    }

    private ApiRequest CreateCommit(string link, ulong? index)
    {
        byte[] value = Encoding.UTF8.GetBytes(link);
        var instance = new { ID = round.Name, Service = round.Name, Tags = new[] { link } };
        object[] operations =
        [
            new { KV = new { Verb = index is null ? "set" : "cas", Key = $"{_prefix}a", Value = value, Index = index ?? 0 } },
            new { KV = new { Verb = "set", Key = $"{_prefix}b", Value = value } },
            new { Service = new { Verb = "set", Node = Deployment.ExternalNode, Service = instance } },
        ];
        return ApiRequest.PutJson("txn", operations);
    }
}
