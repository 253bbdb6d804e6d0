using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>WAN-federated datacenters with latency between them. Each has one or more servers and client agents.</summary>
internal sealed class LabWan : IDisposable
{
    /// <summary>Enough for hours of writes; unused space costs nothing.</summary>
    private const int DiskMegabytes = 4000;
    private readonly LabDistance _distance;
    private readonly List<LabServer> _agents = [];
    private bool _disposed;

    private LabWan(int[] sizes, int clients, TestJournal journal)
    {
        TestJournal = journal;
        Datacenters = [.. sizes.Select(static (_, index) => string.Create(CultureInfo.InvariantCulture, $"dc{index + 1}"))];
        int[] servers = [.. sizes.SelectMany(static (size, datacenter) => Enumerable.Repeat(datacenter, size))];
        int[] positions =
            [.. servers, .. Enumerable.Range(0, sizes.Length).SelectMany(datacenter => Enumerable.Repeat(datacenter, clients))];
        Network = LabNetwork.Create(journal.Lab, positions.Length);
        try
        {
            // 10 ms to an adjacent datacenter, 20 ms to the next one.
            _distance = new LabDistance(Network, positions.Length, (from, to) => TimeSpan.FromMilliseconds(10 * Math.Abs(positions[from] - positions[to])));
            for (int index = 0; index < positions.Length; index++)
            {
                _agents.Add(
                    new LabServer(index, Network, Config(servers, positions[index], isServer: index < servers.Length), DiskMegabytes));
                journal.Keep(_agents[index].LogFile);
            }
        }
        catch
        {
            Dispose();
            throw;
        }

        Locations = positions;
    }

    public TestJournal TestJournal { get; }

    public LabNetwork Network { get; }

    /// <summary>The servers, followed by the client agents, each in datacenter order.</summary>
    public IReadOnlyList<LabServer> Agents => _agents;

    public IReadOnlyList<string> Datacenters { get; }

    /// <summary>The zero-based datacenter index of each agent.</summary>
    public IReadOnlyList<int> Locations { get; }

    /// <param name="sizes">How many servers each datacenter has.</param>
    /// <param name="clients">How many client agents each datacenter has.</param>
    public static async Task<LabWan> StartAsync(int[] sizes, TestJournal journal, int clients = 1)
    {
        LabMachine.Require();
        Sweep.DeadRuns();
        var wan = new LabWan(sizes, clients, journal);
        AppDomain.CurrentDomain.ProcessExit += (_, _) => wan.Dispose();
        try
        {
            foreach (LabServer server in wan.Agents) server.Start();
            await wan.WaitForAllAsync(TimeSpan.FromMinutes(2));
            return wan;
        }
        catch
        {
            journal.Save();
            wan.Dispose();
            throw;
        }
    }

    /// <summary>Waits until every agent can serve requests for every datacenter.</summary>
    public async Task WaitForAllAsync(TimeSpan deadline)
    {
        foreach (LabServer server in Agents)
        {
            using var longTimeout = new LabHttp(server.Address, TimeSpan.FromSeconds(10));
            foreach (string datacenter in Datacenters)
            {
                string last = "";
                await Until.True(
                    async () =>
                    {
                        Reply reply = await longTimeout.Get($"/v1/kv/none?consistent&dc={datacenter}");
                        last = reply.ToString();
                        return reply.Is(404);
                    },
                    $"{server.Name} answers for {datacenter}",
                    deadline);
                TestJournal.Note($"{server.Name} answers for {datacenter}: {last.Trim()}");
            }
        }
    }

    /// <summary>Partitions two datacenters from each other, in both directions.</summary>
    public void Cut(int one, int other)
    {
        foreach (LabServer from in Agents)
        {
            foreach (LabServer to in Agents)
            {
                (int, int) pair = (Locations[from.Index], Locations[to.Index]);
                if (pair == (one, other) || pair == (other, one)) Network.Drop(from.Index, to.Index);
            }
        }
    }

    public void Dispose()
    {
        if (_disposed) return;
        _disposed = true;
        foreach (LabServer server in _agents) server.Dispose();
        _distance?.Dispose();
        Network.Dispose();
    }

    /// <param name="servers">The datacenter of each server.</param>
    private string Config(int[] servers, int index, bool isServer)
    {
        string Addresses(Func<int, bool> chosen) => string.Join(
            ',', Enumerable.Range(0, servers.Length).Where(chosen).Select(server => $"\"{Network.Address(server)}\""));
        string ofServer = $"\"server\":true,\"bootstrap_expect\":{servers.Count(each => each == index)},"
            + $"\"retry_join_wan\":[{Addresses(server => servers[server] != index)}],\"retry_interval_wan\":\"1s\",";
        return $"{{\"datacenter\":\"{Datacenters[index]}\",{(isServer ? ofServer : "")}"
            + $"\"retry_join\":[{Addresses(server => servers[server] == index)}],\"retry_interval\":\"1s\","
            + "\"performance\":{\"raft_multiplier\":2},\"autopilot\":{\"cleanup_dead_servers\":false},"
            + "\"disable_update_check\":true,\"log_level\":\"debug\"}";
    }
}
