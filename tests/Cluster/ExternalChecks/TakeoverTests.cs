using System.Text.RegularExpressions;

namespace Consul.Fast.Cluster.Tests.ExternalChecks;

/// <summary>Which agent runs the external checks.</summary>
public sealed class TakeoverTests
{
    private static readonly TimeSpan s_takeover = TimeSpan.FromSeconds(45);

    [Theory]
    [InlineData("kill")]
    [InlineData("token")]
    [InlineData("partition")]
    [InlineData("kill with the leader")]
    public Task Standby_takes_over_without_changing_a_status(string fault) => CheckedCluster.RunAsync(async setup =>
    {
        (ClusterAgent holder, ClusterAgent standby) = await StartPairAsync(setup);
        var before = await setup.ReadCheckAsync("db");

        if (fault == "kill with the leader") await (await setup.Cluster.FindLeaderAsync(holder)).KillAsync();
        if (fault == "token") await setup.DeleteTokenAsync(holder);
        else if (fault == "partition") setup.Cluster.Network.Partition(holder);
        else await holder.KillAsync();

        await setup.UntilStateAsync(standby, "active", s_takeover);
        await setup.Cluster.Delay(ExternalCheckTests.Detection);
        Assert.Equal(before, await setup.ReadCheckAsync("db"));
        if (fault == "token") Assert.Contains("ACL not found", await CheckedCluster.ReadStatAsync(holder, "error"));
        setup.Target.Kill();
        await setup.UntilDnsAsync("db", isListed: false, ExternalCheckTests.Detection);
    });

    [Fact]
    public Task Election_changes_neither_the_holder_nor_a_status() => CheckedCluster.RunAsync(async setup =>
    {
        (ClusterAgent holder, _) = await StartPairAsync(setup);
        var before = await setup.ReadCheckAsync("db");
        ulong lockIndex = (await setup.Api.Get(CheckedCluster.LockKey)).Json[0].GetProperty("ModifyIndex").GetUInt64();

        await (await setup.Cluster.FindLeaderAsync(holder)).KillAsync();
        await setup.Cluster.Delay(s_takeover);

        Assert.Equal(lockIndex, (await setup.Api.Get(CheckedCluster.LockKey)).Json[0].GetProperty("ModifyIndex").GetUInt64());
        Assert.Equal(before, await setup.ReadCheckAsync("db"));
        setup.Target.Kill();
        await setup.UntilDnsAsync("db", isListed: false, ExternalCheckTests.Detection);
    });

    [Fact]
    public Task Stopping_agent_hands_over_immediately() => CheckedCluster.RunAsync(async setup =>
    {
        (ClusterAgent holder, ClusterAgent standby) = await StartPairAsync(setup);

        await holder.StopAsync();

        await setup.UntilStateAsync(standby, "active", TimeSpan.FromSeconds(3));
    });

    [Fact]
    public Task Former_holder_writes_nothing() => CheckedCluster.RunAsync(async setup =>
    {
        ClusterAgent holder = await setup.StartRunnerAsync();
        await setup.RegisterAsync("db", definition: new { TCP = setup.Target.EndPoint.ToString(), Interval = "1s" });
        await setup.UntilOutputAsync("db", "Success");
        var before = await setup.ReadCheckAsync("db");

        // The holder has a critical result to write, and learns only afterwards that another session has the lock.
        setup.Cluster.Network.Partition(holder);
        setup.Target.Kill();
        await setup.Cluster.Delay(TimeSpan.FromSeconds(2));
        string session = (await setup.Api.Put("/v1/session/create")).Expect(200).Json.GetProperty("ID").GetString()!;
        (await setup.Api.Delete(CheckedCluster.LockKey)).Expect(200);
        Assert.True((await setup.Api.Put($"{CheckedCluster.LockKey}?acquire={session}")).Json.GetBoolean());
        setup.Cluster.Network.Heal();

        await setup.UntilStateAsync(holder, "standby");
        await setup.Cluster.Delay(ExternalCheckTests.Detection);
        Assert.Equal(before, await setup.ReadCheckAsync("db"));
    });

    [Fact]
    public Task Agents_stand_by_while_consul_esm_is_passing() => CheckedCluster.RunAsync(async setup =>
    {
        ClusterAgent runner = await setup.StartRunnerAsync();
        await setup.RegisterAsync("db");
        await setup.UntilOutputAsync("db", "Success");

        await setup.RegisterAsync("consul-esm", "passing", new { }, meta: "other");
        await setup.UntilStateAsync(runner, "standby for consul-esm", TimeSpan.FromSeconds(3));
        setup.Target.Kill();
        await setup.Cluster.Delay(2 * ExternalCheckTests.Detection);
        Assert.Equal("passing", (await setup.ReadCheckAsync("db")).Status);

        await setup.RegisterAsync("consul-esm", "critical", new { }, meta: "other");
        await setup.UntilDnsAsync("db", isListed: false, ExternalCheckTests.Detection);
    });

    [Fact]
    public Task Standby_for_consul_esm_reports_its_problems_and_another_group_runs() => CheckedCluster.RunAsync(async setup =>
    {
        await setup.RegisterAsync("consul-esm", "passing", new { }, meta: "north");
        await setup.RegisterAsync("search");
        await setup.RegisterAsync("db", meta: "south");

        await setup.UntilStateAsync(await setup.StartRunnerAsync(), "standby for consul-esm");
        (_, string reader) = await AclCluster.CreateTokenAsync(setup.Servers[0], """key_prefix "" { policy = "read" }""");
        ClusterAgent denied = await setup.StartRunnerAsync($"token = \"{reader}\"");
        await setup.StartRunnerAsync("""group = "south" node_meta { south = "true" }""");

        await setup.UntilOutputAsync("db", "Success");
        await setup.Cluster.UntilAsync(
            async () => await CheckedCluster.ReadStatAsync(denied, "error") == "its token lacks key:write on \"consul-fast/external-checks/default\"",
            "the standby's error");
        Assert.Equal(
            "once consul-esm stops, its token lacks service:write on \"search\"",
            (await setup.Api.Get(CheckedCluster.LockKey + "?raw")).Json.GetProperty("Problem").GetString());
    });

    [Fact]
    public Task Agents_take_turns_only_while_all_targets_fail() => CheckedCluster.RunAsync(async setup =>
    {
        (ClusterAgent holder, ClusterAgent standby) = await StartPairAsync(setup);
        await setup.RegisterAsync("db-2");

        setup.Target.Kill();
        await setup.UntilDnsAsync("db", isListed: false, ExternalCheckTests.Detection);
        await setup.UntilStateAsync(standby, "active", TimeSpan.FromSeconds(30));
        await setup.UntilStateAsync(holder, "standby");
        await setup.UntilStateAsync(holder, "active", TimeSpan.FromSeconds(30));

        // A lone agent takes its lock back.
        await standby.StopAsync();
        await setup.Cluster.UntilLoggedAsync(holder, "all external checks fail", times: 2);
        setup.Target.Revive();
        await setup.UntilDnsAsync("db", isListed: true, 2 * ExternalCheckTests.Detection);
        Assert.Equal(2, Regex.Count(holder.Log, "running the external checks"));
    });

    private static async Task<(ClusterAgent Holder, ClusterAgent Standby)> StartPairAsync(CheckedCluster setup)
    {
        ClusterAgent holder = await setup.StartRunnerAsync();
        await setup.RegisterAsync("db");
        await setup.UntilOutputAsync("db", "Success");
        ClusterAgent standby = await setup.StartRunnerAsync();
        await setup.Cluster.Delay(ExternalCheckTests.Detection);
        Assert.Equal("standby", await CheckedCluster.ReadStatAsync(standby, "state"));
        return (holder, standby);
    }
}
