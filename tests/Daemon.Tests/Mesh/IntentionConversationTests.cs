using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Replays intention, gateway and service topology requests recorded from a Consul server.</summary>
public sealed partial class IntentionConversationTests
{
    /// <summary>In a topology, Consul counts each instance of a Connect-native service twice.</summary>
    private const string CountedTwice = "\"Nodes\":[\"m1\",\"m1\"],\"ExternalSources\":null,\"InstanceCount\":2";
    private const string CountedOnce = "\"Nodes\":[\"m1\"],\"ExternalSources\":null,\"InstanceCount\":1";

    [Fact]
    public async Task Intention_writes_match_Consul()
    {
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(after: 49);
        // Maps the recorded IDs to the newly generated IDs.
        var ids = new Dictionary<string, string>();
        int requestCount = 0;
        foreach (MeshExchange recorded in MeshExchange.Read("http-intentions"))
        {
            if (recorded.Method != "GET") mesh.FollowToNextChange();
            MeshExchange renamed = recorded with { Target = Renamed(recorded.Target)!, Body = Renamed(recorded.Body) };
            Reply reply = await mesh.QueryAsync(renamed);
            if (Id().Match(recorded.Response) is { Success: true } id && Id().Match(reply.Body) is { Success: true } own)
                ids.TryAdd(id.Groups[1].Value, own.Groups[1].Value);
            Assert.Equal(
                IsTransient().Replace(RecordedMesh.Shown(renamed with { Response = Renamed(recorded.Response)! }), ""),
                IsTransient().Replace(RecordedMesh.Shown(renamed, reply), ""));
            requestCount++;
        }

        Assert.Equal(87, requestCount);
        Assert.NotEmpty(ids);

        string? Renamed(string? text) => text is null ? null : ids.Aggregate(text, static (text, id) => text.Replace(id.Key, id.Value));
    }

    [Fact]
    public async Task Intention_decisions_match_Consul()
    {
        const int PermissionsFrom = 37;
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(after: 106);
        Assert.Equal(36, await mesh.ReplayAsync("http-intentions-match-authorize", static recorded => recorded.Number < PermissionsFrom));
        await using RecordedMesh later = await RecordedMesh.StartAsync(after: 107);
        Assert.Equal(2, await later.ReplayAsync("http-intentions-match-authorize", static recorded => recorded.Number >= PermissionsFrom));
    }

    [Fact]
    public async Task Proxy_gateway_and_topology_reads_match_Consul()
    {
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(after: 101);
        Assert.Equal(32, await mesh.ReplayAsync(
            "http-mesh-reads", static recorded => !IsOfGateway(recorded),
            static text => TransparentProxy().Replace(text, "").Replace(CountedTwice, CountedOnce)));
        // Consul returns only one of the intentions for a gateway's services and omits the rest.
        foreach (MeshExchange recorded in MeshExchange.Read("http-mesh-reads").Where(IsOfGateway))
        {
            Reply reply = await mesh.QueryAsync(recorded);
            string one = Assert.Single(Rows(recorded.Response));
            Assert.Contains(one, Rows(reply.Body));
            Assert.True(Rows(reply.Body).Length > 1);
            Assert.Equal(recorded.Headers["X-Consul-Index"], reply.Header("X-Consul-Index"));
        }

        static bool IsOfGateway(MeshExchange recorded) =>
            recorded.Target.StartsWith("/v1/internal/ui/gateway-intentions/", StringComparison.Ordinal) && recorded.Status == 200;

        static string[] Rows(string json) => [.. JsonElement.Parse(json).EnumerateArray().Select(static row => row.GetRawText())];
    }

    [Fact]
    public async Task Blocking_queries_wake_on_relevant_writes()
    {
        // Endpoints that need an agent or the CA are tested against the full binary.
        static bool IsOfState(string path) => !path.Contains("/agent/", StringComparison.Ordinal) && !path.Contains("/ca/", StringComparison.Ordinal);
        string[] paths = [.. RecordedWrite.Reads.Where(IsOfState)];
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(after: 104);
        TestServer server = mesh.Server;
        foreach (RecordedWrite write in RecordedWrite.All.Where(static write => IsOfState(write.Target)))
        {
            string name = write.Name;
            using var over = new CancellationTokenSource();
            var waiting = new Dictionary<string, (Reply Before, Task Next)>();
            foreach (string path in paths)
            {
                Reply now = await server.GetAsync(path);
                waiting.Add(path, (now, server.Http.Client.GetAsync(RecordedWrite.Waiting(path, now.Index), over.Token)));
            }

            await Until.True(() => server.Store.Watches.Sleeping == paths.Length, "all reads wait");
            Reply written = await server.SendAsync(write.Method, write.Target, Encoding.UTF8.GetBytes(write.Body));
            Assert.Equal(200, written.Status);
            foreach (string path in paths)
            {
                Reply now = await server.GetAsync(path);
                if (now.Body == waiting[path].Before.Body) continue;
                await Until.True(() => waiting[path].Next.IsCompleted, $"{name} wakes {path}");
                waiting.Remove(path);
            }

            // Of the queries whose result is unchanged, Consul wakes more: it also wakes those that watch adjacent entries.
            string[] woken = [.. waiting.Where(static pair => pair.Value.Next.IsCompleted).Select(static pair => pair.Key)];
            Assert.Equal((name, ""), (name, string.Join(' ', woken.Except(write.Woke))));
            await over.CancelAsync();
            await Until.True(() => server.Store.Watches.Sleeping == 0, "no read waits any more");
        }
    }

    /// <summary>Consul writes this field before the other proxy settings.</summary>
    [GeneratedRegex("""(?<!,)"TransparentProxy":\{[^}]+\},|,"TransparentProxy":\{[^}]+\}""")]
    private static partial Regex TransparentProxy();

    [GeneratedRegex("""^\{"ID":"(.{36})"\}""")]
    private static partial Regex Id();

    [GeneratedRegex("""(?<="(CreatedAt|UpdatedAt|LegacyCreateTime|LegacyUpdateTime|Hash)":")[^"]*""")]
    private static partial Regex IsTransient();
}
