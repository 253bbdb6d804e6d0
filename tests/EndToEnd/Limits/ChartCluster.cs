using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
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
    private readonly ConcurrentDictionary<Agent, ChartAgent> _all = [];
    private readonly X509Certificate2 _caller;
    private readonly SslStreamCertificateContext _callerContext;
    private readonly Lock _sampleLock = new();
    private readonly Timer _sampling;

    public ChartCluster()
    {
        _caller = _files.Ca.Client();
        _callerContext = SslStreamCertificateContext.Create(_caller, null, offline: true);
        _sampling = new Timer(_ => SampleMemory(), null, dueTime: 0, period: 50);
    }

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
        Client = await AddClientAsync("c1", ClientHeapMiB);
    }

    public async Task<Agent> AddClientAsync(string node, int heapMiB, params string[] flags)
    {
        await File.WriteAllTextAsync(_files.IntroFile(node), _files.Issuer.GetToken(node));
        Agent client = Launch(node, heapMiB, [.. _files.ClientFlags(node, Servers[0].ServerPort), .. flags]);
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        return client;
    }

    /// <summary>Runs <paramref name="count"/> programs. Each opens its own connection with a small request, and is then started.</summary>
    /// <param name="meanwhile">Runs when all have started.</param>
    /// <returns>Their results. The connections stay open until all have one.</returns>
    public async Task<T[]> RunProgramsAsync<T>(Agent agent, ApiProtocol protocol, int count, Func<Api, Task<T>> start, Func<Task> meanwhile)
    {
        Api[] programs = [.. Enumerable.Range(0, count).Select(_ => _all[agent].Connect(protocol, _callerContext))];
        try
        {
            List<Task<T>> results = [];
            foreach (Api[] batch in programs.Chunk(8))
            {
                AgentResponse[] opened = await Task.WhenAll(batch.Select(static program => program.Get("/v1/status/leader")));
                Assert.All(opened, static response => response.Expect(200));
                results.AddRange(batch.Select(start));
            }

            await meanwhile();
            return await Task.WhenAll(results);
        }
        finally
        {
            foreach (Api program in programs) program.Dispose();
        }
    }

    /// <summary>Adds the agents' logs to a failed connection, which does not say why an agent has stopped.</summary>
    public async Task RunWithLogsAsync(Func<Task> load)
    {
        try
        {
            await load();
        }
        catch (HttpRequestException ex)
        {
            throw new InvalidOperationException(string.Join('\n', _all.Keys.Select(static agent => $"{agent.Name}:\n{agent.Output.Text}")), ex);
        }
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

    /// <summary>
    /// An agent can survive a failed allocation, but it then has failed a request, a snapshot or a transfer. A container would kill an
    /// agent for its private memory, which includes the TLS buffers outside the heap.
    /// </summary>
    public async Task AssertNoAgentRanOutOfMemoryAsync()
    {
        foreach ((Agent agent, ChartAgent container) in _all)
        {
            string log = agent.Output.Text;
            Assert.False(Regex.IsMatch(log, "Insufficient memory|OutOfMemory|out of memory|[Nn]ot enough memory"), log);
            (await agent.Api.Get("/v1/status/leader")).Expect(200);
            container.AssertFitsItsContainer();
        }
    }

    public void Dispose()
    {
        _sampling.Dispose();
        foreach (Agent agent in _all.Keys) agent.Dispose();
        _caller.Dispose();
        _files.Dispose();
    }

    private static async Task<ulong> GetAppliedAsync(Agent server) => await server.Api.Get($"/v1/agent/self?{Token}") is { Status: 200 } self
        ? ulong.Parse(self.Json.GetProperty("Stats").GetProperty("raft").GetProperty("applied_index").GetString()!, CultureInfo.InvariantCulture)
        : 0;

    private void SampleMemory()
    {
        lock (_sampleLock)
        {
            foreach (ChartAgent agent in _all.Values) agent.SampleMemory();
        }
    }

    private Agent Launch(string node, int heapMiB, string[] flags)
    {
        int httpsPort = Ports.Free();
        var agent = Agent.Launch(new AgentOptions
        {
            NodeName = node,
            Server = false,
            Environment = HeapLimit.Variables(heapMiB),
            Flags =
            [
                $"-node={node}", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=data", $"-https-port={httpsPort}",
                AgentOptions.RelaxedGossipFlag, RelaxedServers, .. flags,
            ],
        });
        _all[agent] = new ChartAgent(agent, httpsPort, heapMiB);
        return agent;
    }
}
