using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Consul.Fast.Cluster.Tests.Certificates;

namespace Consul.Fast.Cluster.Tests.ExternalChecks;

/// <summary>Three servers at state level 0, with TLS and ACLs, and client agents that run external checks with their own tokens.</summary>
internal sealed class CheckedCluster(VirtualCluster cluster, OperatorCa ca, CheckTarget target)
{
    public const string LockKey = "/v1/kv/consul-fast/external-checks/default";

    /// <summary>The policy of the guide.</summary>
    private const string Rules = """
        key_prefix "consul-fast/external-checks/" { policy = "write" }
        session_prefix "" { policy = "write" }
        node_prefix "" { policy = "read" }
        service_prefix "" { policy = "read" }
        service_prefix "db" { policy = "write" }
        """;

    private readonly Dictionary<ClusterAgent, string> _accessors = [];

    public VirtualCluster Cluster => cluster;

    /// <summary>The target of the default check.</summary>
    public CheckTarget Target => target;

    public ClusterAgent[] Servers { get; } =
        [.. Enumerable.Range(1, 3).Select(i => cluster.Add($"s{i}", "-server", "-bootstrap-expect=3", "-hcl=max_state_level = 0"))];

    /// <summary>The API of a running server, with the management token.</summary>
    public Api Api => Servers.First(static server => server.IsRunning).Api;

    public static Task RunAsync(Func<CheckedCluster, Task> test) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using var ca = new OperatorCa(cluster, "admin");
        using var target = new CheckTarget();
        var setup = new CheckedCluster(cluster, ca, target);
        foreach (ClusterAgent server in setup.Servers) await setup.StartAsync(server);
        await cluster.UntilAsync(async () => (await setup.Api.Get("/v1/acl/token/self")).Status == 200, "the management token");
        await cluster.UntilVotersAsync(setup.Servers[0], 3);
        Task testing = test(setup);
        await PaceAsync(cluster, testing);
        await testing;
    });

    /// <param name="settings">Further keys of the <c>external_checks</c> block.</param>
    public async Task<ClusterAgent> StartRunnerAsync(string settings = "", params string[] flags)
    {
        (string accessor, string secret) = await AclCluster.CreateTokenAsync(Servers[0], Rules);
        ClusterAgent runner = cluster.Add(
            $"runner-{_accessors.Count + 1}",
            [
                $$"""-hcl=external_checks { enabled = true token = "{{secret}}" allowed_networks = ["{{target.EndPoint.Address}}/32"] }""",
                $$"""-hcl=external_checks { {{settings}} }""", .. flags,
            ]);
        _accessors[runner] = accessor;
        await StartAsync(runner);
        return runner;
    }

    public async Task StartAsync(ClusterAgent agent)
    {
        agent.Flags.AddRange([AclCluster.Flag, "-retry-interval=1s", .. Servers.Select(static server => $"-retry-join={server.Address}")]);
        ca.Configure(agent);
        await agent.StartAsync();
    }

    public async Task DeleteTokenAsync(ClusterAgent runner) => (await Api.Delete($"/v1/acl/token/{_accessors[runner]}")).Expect(200);

    /// <summary>Registers a service with one check, on a node of the same name.</summary>
    /// <param name="definition">Null for a TCP check of <see cref="Target"/>.</param>
    public async Task RegisterAsync(string name, string status = "passing", object? definition = null, string meta = "external-node")
    {
        definition ??= new { TCP = target.EndPoint.ToString(), Interval = "5s", Timeout = "1s", DeregisterCriticalServiceAfter = "90s" };
        string body = JsonSerializer.Serialize(new
        {
            Node = name,
            Address = "192.0.2.1",
            NodeMeta = new Dictionary<string, string> { [meta] = "true" },
            Service = new { Service = name },
            Check = new { Name = "port", ServiceID = name, Status = status, Definition = definition },
        });
        (await Api.Put("/v1/catalog/register", body)).Expect(200);
        // The tests read any server's own state, so that they can read it during an election.
        foreach (ClusterAgent server in Servers.Where(static each => each.IsRunning))
        {
            await cluster.UntilAsync(
                async () => (await server.Api.Get($"/v1/health/checks/{name}?stale")).Expect(200).Json.GetArrayLength() == 1, $"{name} on {server}");
        }
    }

    public async Task<(string Status, string Output, ulong Index)> ReadCheckAsync(string service)
    {
        JsonElement check = Assert.Single((await Api.Get($"/v1/health/checks/{service}?stale")).Expect(200).Json.EnumerateArray());
        return (check.GetProperty("Status").GetString()!, check.GetProperty("Output").GetString()!, check.GetProperty("ModifyIndex").GetUInt64());
    }

    public Task UntilOutputAsync(string service, string part) => cluster.UntilAsync(
        async () => (await ReadCheckAsync(service)).Output.Contains(part, StringComparison.Ordinal), $"'{part}' in the output of {service}");

    public Task UntilDnsAsync(string service, bool isListed, TimeSpan deadline) => cluster.UntilAsync(
        async () => isListed == (await Servers.First(static server => server.IsRunning)
            .QueryDnsAsync($"{service}.service.consul", "A", AclCluster.Management)).Answers.Length > 0,
        $"{service} to {(isListed ? "enter" : "leave")} DNS", deadline);

    public Task UntilStateAsync(ClusterAgent runner, string state, TimeSpan? deadline = null) =>
        cluster.UntilAsync(async () => await ReadStatAsync(runner, "state") == state, $"{runner} to be {state}", deadline);

    public static async Task<string?> ReadStatAsync(ClusterAgent runner, string name) =>
        await runner.Api.Get("/v1/agent/self") is { Status: 200 } self
            ? self.Json.GetProperty("Stats").GetProperty("external_checks").GetProperty(name).GetString() : null;

    /// <summary>
    /// Keeps the clock from outrunning real sockets. It stands still while a thread waits for a read, and the runtime completes that read
    /// only after the socket operations that were ready before it.
    /// </summary>
    private static async Task PaceAsync(VirtualCluster cluster, Task test)
    {
        using var socket = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        while (!test.IsCompleted)
        {
            Task read = socket.ReceiveAsync();
            socket.Send([0], (IPEndPoint)socket.Client.LocalEndPoint!);
            read.Wait();
            await cluster.Delay(TimeSpan.FromMilliseconds(100));
        }
    }
}
