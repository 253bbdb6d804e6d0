using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests;

/// <summary>An operator recovers the minority side of a partition, and the servers on the other side return.</summary>
public sealed class AbandonedServerTests(ITestOutputHelper output)
{
    private const string Settings = "\"autopilot\":{\"cleanup_dead_servers\":false}";
    private const string Fenced = "was abandoned by \"operator raft recover\"";

    [LabFact]
    public async Task Abandoned_majority_stops_serving_when_the_partition_heals_and_after_a_restart()
    {
        var journal = new TestJournal(output, "abandoned");
        await journal.RunAsync(async () =>
        {
            using LabCluster cluster = await LabCluster.StartAsync(3, journal, Settings);
            LabServer survivor = cluster.Servers[0];
            LabServer[] abandoned = [.. cluster.Servers.Skip(1)];
            await Until.True(async () => (await survivor.Http.Put("/v1/kv/k", "before")).Is(200), "a write");
            await Until.True(async () => (await survivor.Http.Get("/v1/kv/k?stale")).Is(200), "the survivor has it");
            cluster.CutOff([survivor]);
            await cluster.WaitForLeader(abandoned);

            CommandResult recovery = null!;
            string[] command = ["operator", "raft", "recover", $"-http-addr={survivor.Address}:{LabHttp.Port}", "-give-up=s2,s3"];
            await Until.True(async () => (recovery = await CommandResult.Create(command)).Exit == 0, "the recovery", 2 * Until.Deadline);
            Assert.Contains("WARNING: this may be a network partition", recovery.Out, StringComparison.Ordinal);
            await Until.True(async () => (await survivor.Http.Put("/v1/kv/k", "after")).Is(200), "a write after the recovery");

            cluster.Network.HealAll();
            foreach (LabServer server in abandoned) await AssertFencedAsync(server);
            Assert.True((await abandoned[0].Http.Get("/v1/snapshot?stale")).Is(200), "an operator can still save the abandoned state");

            journal.Note("the abandoned servers restart while the survivor is down");
            foreach (LabServer server in cluster.Servers) await server.TerminateAsync();
            foreach (LabServer server in abandoned) server.Start();
            foreach (LabServer server in abandoned) await AssertFencedAsync(server);

            survivor.Start();
            await cluster.WaitForLeader([survivor]);
            Assert.Equal("after", (await survivor.Http.Get("/v1/kv/k?raw&consistent")).Response?.Text);
            Assert.Equal(["s1"], await survivor.VotersAsync());
        });
    }

    private static async Task AssertFencedAsync(LabServer server)
    {
        await Until.True(async () => IsFenced(await server.Http.Get("/v1/kv/k?stale")), $"{server.Name} is fenced", 2 * Until.Deadline);
        Assert.True(IsFenced(await server.Http.Put("/v1/kv/k", "lost")));
        Assert.True(IsFenced(await server.Http.Get("/v1/kv/k?consistent")));
    }

    private static bool IsFenced(Reply reply) => reply.Response is { Status: 500 } response && response.Text.Contains(Fenced, StringComparison.Ordinal);
}
