using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>The servers of one cluster, the network between them, and a diary of the injected faults.</summary>
internal sealed class LabCluster : IDisposable
{
    private const int DiskMegabytes = 300;
    private readonly LabNetwork _network;
    private readonly SilentService _silent;
    private readonly List<LabServer> _servers = [];
    private bool _disposed;

    private LabCluster(int servers, TestJournal journal)
    {
        TestJournal = journal;
        _network = LabNetwork.Create(journal.Lab, servers);
        _silent = new SilentService(_network.Home);
    }

    public TestJournal TestJournal { get; }

    public LabNetwork Network => _network;

    public IReadOnlyList<LabServer> Servers => _servers;

    /// <summary>The number of servers that can fail without losing quorum.</summary>
    public int Minority => (_servers.Count - 1) / 2;

    /// <summary>Starts a new cluster and waits until it has a leader and all servers are voters.</summary>
    /// <param name="config">Additional JSON configuration keys, without the enclosing braces.</param>
    public static async Task<LabCluster> StartAsync(int servers, TestJournal journal, string config = "", int raftMultiplier = 1)
    {
        LabMachine.Require();
        Sweep.DeadRuns();
        var cluster = new LabCluster(servers, journal);
        AppDomain.CurrentDomain.ProcessExit += (_, _) => cluster.Dispose();
        try
        {
            string text = cluster.Config(servers, config, raftMultiplier);
            for (int index = 0; index < servers; index++)
            {
                cluster._servers.Add(new LabServer(index, cluster.Network, text, DiskMegabytes));
                journal.Keep(cluster._servers[index].LogFile);
            }

            foreach (LabServer server in cluster.Servers) server.Start();
            await cluster.WaitForLeader();
            await cluster.WaitForVoters();
            return cluster;
        }
        catch
        {
            journal.Save();
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Returns the responding server that is the leader in the highest term, or null if there is none.</summary>
    public async Task<LabServer?> FindLeader(IReadOnlyList<LabServer>? among = null)
    {
        among ??= Servers;
        RaftState?[] states = await Task.WhenAll(among.Select(server => server.RaftAsync()));
        return among.Zip(states).Where(static each => each.Second is { IsLeader: true }).OrderByDescending(static each => each.Second!.Term)
            .Select(static each => each.First).FirstOrDefault();
    }

    /// <summary>Waits until one of the servers is the leader and serves a consistent read, which requires a quorum.</summary>
    public async Task<LabServer> WaitForLeader(IReadOnlyList<LabServer>? among = null, TimeSpan? deadline = null)
    {
        LabServer? leader = null;
        await Until.True(
            async () =>
            {
                leader = await FindLeader(among);
                return leader is not null && (await leader.Http.Get("/v1/kv/none?consistent")).Is(404);
            },
            $"a leader among {string.Join(' ', (among ?? Servers).Select(static server => server.Name))}",
            deadline);
        return leader!;
    }

    /// <summary>Waits until every server reports all servers as voters. Servers that were removed as dead are slow to rejoin.</summary>
    public Task WaitForVoters(TimeSpan? deadline = null)
    {
        string[] all = [.. Servers.Select(static server => server.Name)];
        return Until.True(
            async () => (await Task.WhenAll(Servers.Select(static server => server.VotersAsync())))
                .All(voters => voters is not null && voters.SequenceEqual(all, StringComparer.Ordinal)),
            "every server votes and all know it",
            deadline);
    }

    /// <summary>Heals all faults and restarts stopped servers.</summary>
    public void HealAll()
    {
        Network.HealAll();
        foreach (LabServer server in Servers)
        {
            server.Disk.Resume();
            server.Disk.Free();
            server.SyncFaults.Heal();
            server.GiveFiles();
            if (server.IsPaused) server.Continue();
            if (!server.IsMeantToRun) server.Start();
        }
    }

    /// <summary>Partitions the given servers from the others, in both directions.</summary>
    public void CutOff(IReadOnlyCollection<LabServer> part)
    {
        foreach ((LabServer one, LabServer other) in Pairs().Where(pair => part.Contains(pair.One) != part.Contains(pair.Other)))
        {
            Network.Drop(one.Index, other.Index);
        }
    }

    /// <summary>Servers that exited unexpectedly.</summary>
    public IEnumerable<LabServer> Crashed => Servers.Where(static server => server.IsMeantToRun && server.HasEnded);

    public IEnumerable<(LabServer One, LabServer Other)> Pairs() =>
        from one in Servers from other in Servers where one != other select (one, other);

    public void Dispose()
    {
        if (_disposed) return;
        _disposed = true;
        foreach (LabServer server in Servers) server.Dispose();
        _silent.Dispose();
        _network.Dispose();
    }

    private string Config(int servers, string more, int raftMultiplier)
    {
        IEnumerable<string> addresses = Enumerable.Range(0, servers).Select(index => $"\"{Network.Address(index)}\"");
        string own = $"\"server\":true,\"bootstrap_expect\":{servers},\"retry_join\":[{string.Join(',', addresses)}],\"retry_interval\":\"1s\","
            + $"\"performance\":{{\"raft_multiplier\":{raftMultiplier},\"rpc_hold_timeout\":\"2s\"}},"
            + "\"disable_update_check\":true,\"log_level\":\"debug\","
            + $"\"telemetry\":{{\"statsite_address\":\"{_silent.Address}\"}},"
            + $"\"checks\":[{{\"name\":\"silent\",\"http\":\"http://{_silent.Address}/\",\"interval\":\"1s\",\"timeout\":\"30s\"}}]";
        return more.Length == 0 ? $"{{{own}}}" : $"{{{own},{more}}}";
    }
}
