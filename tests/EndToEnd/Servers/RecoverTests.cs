using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A cluster that has lost quorum is recovered with one command and no restart.</summary>
[StartsFirst]
public sealed class RecoverTests
{
    [Fact]
    public async Task One_of_three_servers_recovers_and_returning_servers_are_fenced()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        await ServerGroup.PutAsync(group.Running[0], "before", "1");
        await group.HaveAsync("before", "1");
        CommandResult needless = await group.Running[0].Run("operator", "raft", "recover", "-give-up=s2");
        Assert.Equal(1, needless.Exit);
        Assert.StartsWith("Nothing to recover: ", needless.Error, StringComparison.Ordinal);

        Agent left = group.Running[0];
        Agent[] lost = [.. group.Running.Skip(1)];
        foreach (Agent server in lost) await group.KillAsync(server);
        await Until.True(async () => (await left.Run("members")).Out.Split("failed").Length == 3, "the pool has noticed");
        await Until.True(async () => (await left.Api.Get("/v1/status/leader")).Text == "\"\"", "nobody leads");

        CommandResult sick = await left.Run("doctor");
        Assert.Equal(2, sick.Exit);
        Assert.Contains("consul-fast operator raft recover", sick.Out, StringComparison.Ordinal);
        CommandResult result = await left.Run("operator", "raft", "recover");
        Assert.Equal((1, "Nothing was changed. The lost servers are: s2 s3\n"), (result.Exit, result.Error));
        Assert.Contains("s1 continues as the only server", result.Out, StringComparison.Ordinal);
        Assert.Equal(1, (await left.Run("operator", "raft", "recover", "-give-up=s2")).Exit);
        Assert.Equal("\"\"", (await left.Api.Get("/v1/status/leader")).Text);

        CommandResult done = await left.Run("operator", "raft", "recover", "-give-up=s2,s3");
        Assert.True(done.Exit == 0, $"{done.Error}\n{left.Output.Text}");
        Assert.Equal(200, (await left.Api.Put("/v1/kv/after", "2")).Status);
        Assert.Equal("1", (await left.Api.Get("/v1/kv/before?raw")).Text);
        Assert.Equal(["s1"], (await ServerGroup.ConfigurationAsync(left)).Keys);

        // The lost servers form a quorum of their old Raft configuration.
        foreach (Agent server in lost) group.Restart(server);
        foreach (Agent server in lost)
        {
            await Until.True(() => server.Output.Contains("this server is fenced"), $"{server.Name} knows that it was abandoned");
            Assert.Contains("was abandoned", (await server.Api.Put("/v1/kv/lost", "x")).Expect(500).Text, StringComparison.Ordinal);
            (await server.Api.Get("/v1/kv/before?stale")).Expect(500);
        }

        for (int i = 0; i < 20; i++) (await left.Api.Put($"/v1/kv/on/{i}", "3")).Expect(200);
        Assert.Equal("2", (await left.Api.Get("/v1/kv/after?raw")).Text);
        Assert.Equal(["s1"], (await ServerGroup.ConfigurationAsync(left)).Keys);
        Assert.DoesNotContain("s2", (await left.Run("members")).Out, StringComparison.Ordinal);
        await Until.True(
            async () => (await lost[0].Run("doctor")).Out.Contains("CRITICAL  quorum: s2 was abandoned", StringComparison.Ordinal), "it knows why");
        await Until.True(
            async () => (await left.Run("doctor")).Out.Contains("CRITICAL  quorum: s3 was abandoned", StringComparison.Ordinal),
            "the survivor reports them");
        Assert.DoesNotContain("s1 was abandoned", (await left.Run("doctor")).Out, StringComparison.Ordinal);

        // An abandoned server can rejoin once its data is wiped.
        foreach (Agent server in lost) await group.KillAsync(server);
        Directory.Delete(lost[0].DataDir, recursive: true);
        group.Restart(lost[0]);
        await Until.True(
            async () => (await ServerGroup.ConfigurationAsync(left)).GetValueOrDefault("s2") is { ValueKind: JsonValueKind.Object } server
                && server.GetProperty("Voter").GetBoolean(),
            "it has a vote");
        // The promotion to voter is the last entry in the log.
        await Until.True(async () => (await left.Api.Get("/v1/kv/after?consistent")).Status == 200, "both confirm a leader");
        (await left.Api.Get("/v1/snapshot")).Expect(200);
        await group.HaveAsync("after", "2");
    }

    [Fact]
    public async Task Fenced_server_ends_its_server_and_root_watches()
    {
        const string Connect = "\"connect\":{\"enabled\":true}", Unavailable = "14";
        int port = Ports.Free();
        using var group = new ServerGroup();
        Agent survivor = group.Launch("s1", Connect, "-bootstrap-expect=2");
        Agent lost = group.Launch("s2", $$"""{{Connect}},"ports":{"grpc":{{port}}}""", "-bootstrap-expect=2");
        await group.AgreesAsync(2);
        await Cluster.Running(lost);
        using var grpc = new GrpcClient(port);
        using HttpResponseMessage servers = await grpc.StartAsync("serverdiscovery.ServerDiscoveryService/WatchServers", []);
        using HttpResponseMessage roots = await grpc.StartAsync("connectca.ConnectCAService/WatchRoots", []);
        HttpResponseMessage[] watches = [servers, roots];
        foreach (HttpResponseMessage watch in watches) Assert.NotNull(await GrpcClient.NextAsync(watch));

        lost.Send(Signal.Stop);
        await Until.True(
            async () => (await survivor.Run("operator", "raft", "recover", "-give-up=s2")).Exit == 0, "the recovery", 2 * Until.Deadline);
        lost.Send(Signal.Continue);
        await Until.True(() => lost.Output.Contains("this server is fenced"), "s2 is fenced", 2 * Until.Deadline);

        foreach (HttpResponseMessage watch in watches)
        {
            await Until.True(async () => await GrpcClient.NextAsync(watch) is null, "the end of the stream");
            Assert.Equal(Unavailable, GrpcClient.GetStatus(watch));
        }
    }
}
