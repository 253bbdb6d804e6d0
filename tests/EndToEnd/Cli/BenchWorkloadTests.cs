using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;
using static Consul.Fast.EndToEnd.Tests.BenchProcess;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>What <c>bench</c> measures and reports.</summary>
public sealed class BenchWorkloadTests
{
    private static readonly string[] s_requestWorkloads = ["get", "put", "health", "dns", "lock", "mixed"];

    [Fact]
    public async Task Workloads_run_with_TLS_and_the_policy_of_the_guide()
    {
        using var cluster = new ClosedCluster();
        using X509Certificate2 certificate = cluster.Ca.Client();
        using TlsFiles files = TlsFiles.With(cluster.Ca, certificate);
        int https = Ports.Free();
        using Agent agent = await Agent.StartAsync(new AgentOptions { Flags = [cluster.ServerFlag, $"-https-port={https}"] });
        await ClosedCluster.WritesAsync(agent.Api, agent.Output);
        string guide = await File.ReadAllTextAsync(Path.Combine(Checkout.Root(), "docs/operate/benchmark.md"));
        var policy = new JsonObject { ["Name"] = "load", ["Rules"] = guide.Split("```hcl")[1].Split("```")[0] };
        await PutAsync("acl/policy", policy.ToJsonString());
        string token = (await PutAsync("acl/token", """{"Policies":[{"Name":"load"}]}""")).Json.GetProperty("SecretID").GetString()!;
        string[] flags =
        [
            $"-token={token}", $"-http-addr=https://127.0.0.1:{https}", "-tls-server-name=localhost", $"-ca-file={files.Path("ca.pem")}",
            $"-client-cert={files.Path("cert.pem")}", $"-client-key={files.Path("key.pem")}",
        ];

        Assert.Contains("lacks key:write, node:write, session:write", await FailAsync(agent, "-work=lock"));
        Assert.Contains("needs agent:read", await FailAsync(agent, "-work=clients"));
        Assert.Contains("pass -join-token-file, or -ca-file", await FailAsync(agent, "-work=clients", flags[0]));
        Assert.Contains("DNS or default token needs", await FailAsync(agent, ["-work=dns", .. flags]));
        await PutAsync("agent/token/dns", $$"""{"Token":"{{token}}"}""");
        await MeasureAllAsync(agent, flags);
        Assert.Matches(
            @"\nservers   1 x Consul.Fast \S+ \(\d+ cores?\)\nTLS       HTTP on, RPC on\nACLs      on\n", (await RunAsync(agent, flags)).Out);

        // The token cannot list the rules.
        await PutAsync("operator/kv-history/bench", "");
        Assert.Contains("a history rule covers the test keys", await FailAsync(agent, ["-work=put", .. flags]));
        await AssertNoDataAsync(agent, ClosedCluster.Manager);

        async Task<AgentResponse> PutAsync(string path, string body) =>
            (await agent.Api.Put($"/v1/{path}?{ClosedCluster.Manager}", body)).Expect(200);
    }

    [Fact]
    public async Task Workloads_run_in_another_datacenter()
    {
        using Agent local = await Agent.StartRegisteredAsync();
        using Agent remote = await Agent.StartRegisteredAsync(new AgentOptions
        {
            NodeName = "n2",
            Config = """{"datacenter":"dc2","limits":{"rpc_max_conns_per_client":30}}""",
            Flags = [$"-retry-join-wan=127.0.0.1:{local.WanPort}"],
        });
        await Until.True(async () => (await local.Api.Put("/v1/kv/a?dc=dc2", "1")).Status == 200, "a route to dc2");

        await MeasureAllAsync(local, "-datacenter=dc2");

        Assert.Contains("cannot reach the datacenter dc9", await FailAsync(local, "-datacenter=dc9"));
        // The local agent cannot report this limit.
        Assert.Contains("rpc_max_conns_per_client", await FailAsync(local, "-datacenter=dc2", "-work=clients", "-connections=28"));
        await AssertNoDataAsync(local);
        await AssertNoDataAsync(remote);
    }

    [Fact]
    public async Task Run_through_a_client_agent_names_the_servers_and_the_rate_limit_of_that_agent()
    {
        using Agent server = await Agent.StartRegisteredAsync();
        using Agent client = Agent.Launch(new AgentOptions
        {
            Server = false,
            NodeName = "c1",
            Config = """{"limits":{"rpc_rate":20,"rpc_max_burst":50}}""",
            Flags = ["-node=c1", "-bind=127.0.0.1", $"-data-dir={Leftovers.NewFolder("c1")}", $"-retry-join={server.LanAddress}"],
        });
        await client.WaitForLeader();

        CommandResult run = await RunAsync(client, "-rate=2000");

        Assert.Matches(@" client agent at .*\nservers   1 x Consul.Fast \S+ \([\d.]+ cores?\)\nTLS       HTTP off, RPC off\nACLs      off\n", run.Out);
        Assert.Matches(@"\ncause     client agent c1 has recently rejected \d+ requests because of limits.rpc_rate", run.Out);
        Assert.DoesNotContain("unknown", run.Out);
    }

    [Fact]
    public async Task Ramp_doubles_the_load_until_a_limit_or_a_failed_step()
    {
        using Agent agent = await Agent.StartRegisteredAsync(new AgentOptions { Config = """{"limits":{"rpc_max_conns_per_client":40}}""" });
        string chart = Path.Combine(agent.Folder, "ramp.svg");

        CommandResult clients = await RunAsync(agent, "-work=clients", "-connections=8", "-ramp", "-max-p99=1m", $"-chart={chart}");
        Assert.StartsWith("Warning: the ramp ends at 30 clients", clients.Error);
        Assert.Matches(@"\nHeld 30 clients with a p99 of \S+ ms; each server accepts 40 .*rpc_max_conns_per_client\.\n$", clients.Out);
        Assert.Equal(6, XDocument.Load(chart).Descendants().Count(static element => element.Name.LocalName == "circle"));

        JsonElement ramp = (await MeasureAsync(agent, "-ramp", "-rate=50", "-ramp-max=150", "-max-p99=1m")).GetProperty("Ramp");
        Assert.Equal(150, ramp.GetProperty("Held").GetInt32());
        Assert.Equal([10, 20, 30], ramp.GetProperty("Steps").EnumerateArray().Select(static step => step.GetProperty("Requests").GetInt32()));

        CommandResult slow = await RunAsync(agent, "-work=watch", "-ramp", "-max-p99=1ns");
        Assert.Equal(1, slow.Exit);
        Assert.Contains("\nNo step held; at 1, the p99 was ", slow.Out);
    }

    [Fact]
    public async Task Source_addresses_multiply_the_limits_per_address()
    {
        using Agent agent = await Agent.StartRegisteredAsync(
            new AgentOptions { Config = """{"limits":{"rpc_max_conns_per_client":20,"http_max_conns_per_client":20}}""" });

        foreach (string work in (string[])["clients", "watch"])
        {
            JsonElement report = await MeasureAsync(agent, $"-work={work}", "-connections=30", "-source-addr=127.0.0.1,127.0.1.0/30");
            Assert.Equal(30, report.GetProperty("Requests").GetInt32());
            Assert.Equal("Consul.Fast", report.GetProperty("Setup").GetProperty("Product").GetString());
        }
    }

    /// <summary>A session must be destroyed within the real second of the second step. Later steps must not inherit that loss.</summary>
    [Fact]
    [Trait("Suite", "Timed")]
    public async Task Bisection_replaces_the_clients_of_a_failed_step()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        Task<JsonElement> running =
            MeasureAsync(agent, "-work=clients", "-connections=2", "-ramp", "-ramp-max=4", "-max-p99=1m", "-duration=1s");
        JsonElement sessions = default;
        await Until.True(async () => (sessions = (await agent.Api.Get("/v1/session/list")).Json).GetArrayLength() == 4, "the second step");
        (await agent.Api.Put($"/v1/session/destroy/{sessions[0].GetProperty("ID")}")).Expect(200);

        JsonElement ramp = (await running).GetProperty("Ramp");

        Assert.Matches("^Held 3 clients .*; at 4, 1 of the clients lost their session", ramp.GetProperty("Summary").GetString());
        Assert.Equal(3, ramp.GetProperty("Steps")[1].GetProperty("Clients").GetProperty("Added").GetInt32());
        await AssertNoDataAsync(agent);
    }

    [Fact]
    public async Task Clients_report_an_election_and_a_lost_session()
    {
        using ServerGroup servers = await ServerGroup.FoundAsync(1);
        Agent server = servers.Running[0];
        await ServerGroup.PutAsync(server, "ready", "1");
        using var bench = new BenchProcess(server, "-work=clients");
        await WaitForChangeAsync(server);
        string session = (await server.Api.Get("/v1/session/list")).Json[0].GetProperty("ID").GetString()!;
        (await server.Api.Put($"/v1/session/destroy/{session}")).Expect(200);
        await servers.KillAsync(server);
        servers.Restart(server);
        await servers.AgreesAsync(1);
        await ServerGroup.PutAsync(server, "ready", "2");

        CommandResult run = await bench.EndAsync(Signal.Terminate);

        Assert.Equal((1, "Error: 1 of the clients lost their session or registration\n"), (run.Exit, run.Error));
        Assert.Matches("\nlost      1 sessions\nelections [1-9]", run.Out);
        await AssertNoDataAsync(server);
    }

    private static async Task MeasureAllAsync(Agent agent, params string[] flags)
    {
        foreach (string work in s_requestWorkloads)
            Assert.Equal(40, (await MeasureAsync(agent, [$"-work={work}", "-rate=200", .. flags])).GetProperty("Requests").GetInt32());
        foreach (string work in (string[])["watch", "clients"])
        {
            JsonElement report = await MeasureAsync(agent, [$"-work={work}", .. flags]);
            Assert.Equal((3, 1), (report.GetProperty("Requests").GetInt32(), report.GetProperty("Changes").GetProperty("Count").GetInt32()));
        }
    }
}
