using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests;

/// <summary>A write whose client timed out must not take effect after a later write that was acknowledged.</summary>
public sealed class WriteOrderTests(ITestOutputHelper output)
{
    private const int Rounds = 3;

    /// <summary>The followers are paused for two client timeouts, which must not cost the leader its lease.</summary>
    private const string Settings = "\"gossip_lan\":{\"suspicion_mult\":8}";
    private static readonly TimeSpan s_clientTimeout = TimeSpan.FromMilliseconds(100);

    [LabFact]
    public async Task Timed_out_write_does_not_overtake_the_next_one()
    {
        var journal = new TestJournal(output, "write-order");
        await journal.RunAsync(async () =>
        {
            using LabCluster cluster = await LabCluster.StartAsync(3, journal, Settings);
            for (int round = 0; round < Rounds; round++)
            {
                LabHttp http = (await cluster.WaitForLeader()).Http;
                string key = $"/v1/kv/round-{round}", session = await CreateSessionAsync(http);
                await OverlapAsync(cluster, key, each => each.Put(key, "on"), each => each.Put(key, "off"), "off");
                await OverlapAsync(cluster, key, each => each.Put(key, "off"), each => each.Put(key, "on"), "on");
                await OverlapAsync(cluster, key, each => each.Put($"{key}/new", "x"), each => each.Delete($"{key}/new"), "off");
                Assert.True((await http.Get($"{key}/new?consistent")).Is(404));
                await OverlapAsync(
                    cluster, key, each => each.Put($"{key}?acquire={session}", "held"), each => each.Put($"{key}?release={session}", "off"), "off");
            }
        });
    }

    private static async Task<string> CreateSessionAsync(LabHttp http)
    {
        Reply reply = default;
        await Until.True(async () => (reply = await http.Put("/v1/session/create", "{\"Checks\":[]}")).Is(200), "a session");
        return reply.Response!.Json.GetProperty("ID").GetString()!;
    }

    /// <summary>Sets the key to <c>off</c>, lets the first write time out on a leader without quorum, and completes the second.</summary>
    private static Task OverlapAsync(
        LabCluster cluster, string key, Func<LabHttp, Task<Reply>> first, Func<LabHttp, Task<Reply>> second, string expected) => Until.True(
        async () =>
        {
            LabServer leader = await cluster.WaitForLeader();
            LabServer[] followers = [.. cluster.Servers.Where(server => server != leader)];
            using var shortTimeout = new LabHttp(leader.Address, s_clientTimeout);
            if (!(await leader.Http.Put(key, "off")).Is(200) || !(await shortTimeout.Get(key)).Is(200)) return false;
            foreach (LabServer follower in followers) follower.Pause();
            await first(shortTimeout);
            Task<Reply> pending = second(leader.Http);
            // This read cannot complete either. It gives the second write time to reach the leader.
            await shortTimeout.Get($"{key}?consistent");
            foreach (LabServer follower in followers) follower.Continue();
            // On a busy machine the leader may have stepped down, and then nothing was acknowledged.
            if (!(await pending).Is(200) || !(await leader.Http.Put($"{key}/barrier", $"{Guid.NewGuid()}")).Is(200)) return false;
            if ((await leader.Http.Get($"{key}?raw&consistent")).Response is not { Status: 200 } read) return false;
            Assert.Equal(expected, read.Text);
            return true;
        },
        "a round in which the second write is acknowledged");
}
