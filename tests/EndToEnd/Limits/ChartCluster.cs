using System.Globalization;
using System.Text.RegularExpressions;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>
/// Three servers and a client agent with TLS and ACLs, and with the heaps that the Helm chart's limits of 200 and 100 MiB give them.
/// </summary>
internal sealed class ChartCluster : IDisposable
{
    public const string Token = ClosedCluster.Manager;
    public const int ServerHeapMiB = 150, ClientHeapMiB = 75;

    /// <summary>A killed server stays in the cluster, and a busy machine causes no election.</summary>
    private const string RelaxedServers =
        """-hcl=autopilot { cleanup_dead_servers = false } performance { raft_multiplier = 3 rpc_hold_timeout = "30s" }""";

    private readonly ClosedCluster _files = new();
    private readonly List<Agent> _all = [];

    public List<Agent> Servers { get; } = [];

    public Agent Client { get; private set; } = null!;

    /// <param name="flags">For the servers.</param>
    public async Task StartAsync(params string[] flags)
    {
        for (int n = 1; n <= 3; n++)
        {
            string[] join = n == 1 ? [] : [$"-retry-join={Servers[0].LanAddress}", "-retry-interval=1s"];
            Servers.Add(Launch($"s{n}", ServerHeapMiB, [_files.ServerFlag, "-server", "-bootstrap-expect=3", .. join, .. flags]));
        }

        foreach (Agent server in Servers) await server.WaitForLeader();
        await File.WriteAllTextAsync(_files.IntroFile("c1"), _files.Issuer.GetToken("c1"));
        Client = Launch("c1", ClientHeapMiB, _files.ClientFlags("c1", Servers[0].ServerPort));
        await ClosedCluster.WritesAsync(Client.Api, Client.Output);
    }

    public async Task<Agent> FindLeaderAsync() => await Cluster.LeaderAsync(Client, Servers) ?? throw new InvalidOperationException("No leader.");

    public async Task<Agent> FindFollowerAsync()
    {
        Agent leader = await FindLeaderAsync();
        return Servers.First(server => server != leader);
    }

    /// <summary>Starts a killed server, and waits until it has applied everything that the others have.</summary>
    public async Task CatchUpAsync(Agent server)
    {
        await ClosedCluster.WritesAsync(Client.Api, Client.Output);
        ulong goal = await GetAppliedAsync(await FindLeaderAsync());
        await server.RestartAsync();
        try
        {
            await Until.True(async () => await GetAppliedAsync(server) >= goal, () => "the leader's index", 4 * Until.Deadline);
        }
        catch (Exception ex) when (ex is TimeoutException or HttpRequestException)
        {
            throw new InvalidOperationException($"{server.Name} has not caught up:\n{server.Output.Text}", ex);
        }
    }

    /// <summary>An agent can survive a failed allocation, but it then has failed a request, a snapshot or a transfer.</summary>
    public async Task AssertNoAgentRanOutOfMemoryAsync()
    {
        foreach (Agent agent in _all)
        {
            string log = agent.Output.Text;
            Assert.False(Regex.IsMatch(log, "Insufficient memory|OutOfMemory|out of memory|[Nn]ot enough memory"), log);
            (await agent.Api.Get("/v1/status/leader")).Expect(200);
        }
    }

    public void Dispose()
    {
        _all.ForEach(static agent => agent.Dispose());
        _files.Dispose();
    }

    private static async Task<ulong> GetAppliedAsync(Agent server) => await server.Api.Get($"/v1/agent/self?{Token}") is { Status: 200 } self
        ? ulong.Parse(self.Json.GetProperty("Stats").GetProperty("raft").GetProperty("applied_index").GetString()!, CultureInfo.InvariantCulture)
        : 0;

    private Agent Launch(string node, int heapMiB, string[] flags)
    {
        _all.Add(Agent.Launch(new AgentOptions
        {
            NodeName = node,
            Server = false,
            Environment = HeapLimit.Variables(heapMiB),
            Flags = [$"-node={node}", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=data", AgentOptions.RelaxedGossipFlag, RelaxedServers, .. flags],
        }));
        return _all[^1];
    }
}
