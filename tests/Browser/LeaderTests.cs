using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>The web UI on a cluster that loses servers.</summary>
[Collection(StageCollection.Name)]
public sealed class LeaderTests(Stage stage)
{
    [BrowserFact]
    public async Task Ui_shows_leader_loss_and_recovery_on_three_servers()
    {
        using Agent one = Server("s1"), two = Server("s2", $"-retry-join={one.LanAddress}"), three = Server("s3", $"-retry-join={one.LanAddress}");
        await Task.WhenAll(one.WaitForLeader(), two.WaitForLeader(), three.WaitForLeader());
        await Until.True(async () => (await one.Api.Put("/v1/kv/motd", "Hello")).Status == 200, "a successful write");
        await Until.True(async () => (await one.Api.Get("/v1/kv/motd?stale")).Status == 200, "the write to be applied on s1");
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        tab.Expected = "status of 500";
        await Task.WhenAll(two.KillAsync(), three.KillAsync());
        await Until.True(async () => (await one.Api.Get("/v1/status/leader")).Json.GetString() is "", "s1 to report no leader");
        await Until.True(
            async () => (await one.Api.Get("/v1/catalog/nodes?stale")).Headers.GetValueOrDefault("X-Consul-Lastcontact") is { } age && long.Parse(age, CultureInfo.InvariantCulture) > 4000,
            "the loss of the leader to be clearly older than the tab");
        await tab.GoAsync($"http://{one.HttpAddress}/ui/");
        await tab.Sees("The cluster has no leader: writes are unavailable");
        await tab.Sees("Raft state on s1");
        Assert.Equal(0, await tab.EvaluateAsync<int>("document.querySelectorAll('table .sign.passing').length"));
        await tab.Until("document.querySelector('.problems .since').innerText.startsWith('since ')", "the time of the last leader contact");
        Assert.True(await tab.EvaluateAsync<bool>("import(document.scripts[0].src).then(page => page.$use('', 'core/pulse.js').pulse.since < performance.timeOrigin)"));
        await tab.Move("dc1/kv/motd/edit");
        await tab.Sees("Hello");
        await tab.Sees("The cluster has had no leader since");
        Assert.Equal(
            "Writes are currently unavailable", await tab.EvaluateAsync<string>("document.querySelector('.value button:disabled').title"));

        two.Start();
        await tab.SeesNot("out of date");
        await tab.Click("Edit");
    }

    [BrowserFact]
    public async Task Overview_reports_a_dead_server_after_autopilot_removed_it()
    {
        using Agent one = Server("s1"), two = Server("s2", $"-retry-join={one.LanAddress}"), three = Server("s3", $"-retry-join={one.LanAddress}");
        await Task.WhenAll(one.WaitForLeader(), two.WaitForLeader(), three.WaitForLeader());
        await Until.True(
            async () => await one.Api.Get("/v1/operator/autopilot/health") is { Status: 200 } health && health.Json.GetProperty("FailureTolerance").GetInt32() == 1,
            "three healthy voters");
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        tab.Expected = "status of 500";
        await tab.GoAsync($"http://{one.HttpAddress}/ui/");
        await tab.Sees("No outages");
        await tab.Sees("3 of 3 servers are healthy. The cluster can lose 1 server");

        await three.KillAsync();
        await tab.Sees("Only 2 of 3 expected servers");
        await tab.Sees("s3 has left or was removed by autopilot.");
        await tab.Sees("The cluster has no failure tolerance");
        await tab.Sees("2 of 3 servers are healthy.");
        Assert.Equal(2, (await one.Api.Get("/v1/status/peers")).Json.GetArrayLength());
    }

    [BrowserFact]
    public async Task Overview_marks_a_read_replica_and_shows_kv_replication()
    {
        using Agent voter = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "s1",
            Config = """{"ui_config":{"enabled":true},"kv_replication":[{"source_datacenter":"dc2","prefix":"app/"}]}""",
        });
        using Agent replica = Agent.Launch(new AgentOptions
        {
            NodeName = "r1",
            Server = false,
            Flags = ["-server", "-read-replica", "-node=r1", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=data", $"-retry-join={voter.LanAddress}"],
        });
        await Until.True(
            async () => await voter.Api.Get("/v1/operator/autopilot/health") is { Status: 200 } health && health.Json.GetProperty("Servers").GetArrayLength() == 2,
            "a healthy replica");
        await Until.True(async () => (await voter.Api.Get("/v1/operator/kv-replication")).Text.Contains("No path", StringComparison.Ordinal), "replication to fail");
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync($"http://{voter.HttpAddress}/ui/");
        await tab.Sees("A single server has no failure tolerance.");
        Assert.Equal(["read replica", "leader"], await tab.Texts(".servers td:nth-child(2)"));
        await tab.Sees("app/ in dc2");
        await tab.Sees("No path to datacenter");
        Assert.NotEqual(["none"], await tab.Texts(".replication td:nth-child(3)"));

        await using Tab plain = await stage.OpenAsync();
        await plain.Sees("is the leader");
        await plain.SeesNot("KV replication");
        await plain.SeesNot("Peerings");
    }

    [BrowserFact]
    public async Task Overview_shows_each_peering_with_its_last_error()
    {
        using Agent server = Agent.Launch(new AgentOptions { NodeName = "s1", Config = """{"ui_config":{"enabled":true}}""" });
        await server.WaitForLeader();
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        // A peering takes minutes to become unhealthy, so the page gets a prepared response.
        await tab.Send("Page.addScriptToEvaluateOnNewDocument", new()
        {
            ["source"] = """
                const send = fetch, counts = { ResourceErrors: [], ImportedServices: 3, ExportedServices: 0 };
                window.fetch = (url, options) => !`${url}`.includes('peering-health') ? send(url, options) : Promise.resolve(Response.json([
                  { ID: '1', Name: 'east', State: 'FAILING', Established: true, Problem: 'the connection was lost', LastError: '<b>refused</b>', ...counts },
                  { ID: '2', Name: 'west', State: 'ACTIVE', Established: true, Healthy: true, Problem: '', LastError: '', ...counts }]));
                """,
        });
        await tab.GoAsync($"http://{server.HttpAddress}/ui/");
        await tab.Sees("the connection was lost");
        Assert.Equal(["<b>refused</b>", "none"], await tab.Texts(".peerings td:nth-child(5)"));
        Assert.Equal(1, await tab.EvaluateAsync<int>("document.querySelectorAll('.peerings .sign.critical').length"));
        Assert.Equal(1, await tab.EvaluateAsync<int>("document.querySelectorAll('.peerings .sign.passing').length"));
    }

    private static Agent Server(string name, params string[] flags) => Agent.Launch(new AgentOptions
    {
        NodeName = name,
        Server = false,
        Config = """{"performance":{"raft_multiplier":1}}""",
        Flags = ["-server", "-bootstrap-expect=3", $"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=data", "-ui", "-retry-interval=1s", .. flags],
    });
}
