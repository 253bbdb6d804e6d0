using Consul.Fast.Daemon.Server.Import.Core;

namespace Consul.Fast.Daemon.Tests.Server.Import;

/// <summary>What the operator does besides replacing the servers. Crashes, partitions and outdated gossip are part of every run.</summary>
public enum ImportScenario
{
    Replace,

    /// <summary>Any server that still waits may run Consul again, even a quorum.</summary>
    WaitingServersGoBack,

    /// <summary>One server that has imported or followed runs Consul again, as the only one.</summary>
    OneServerGoesBack,

    /// <summary>One server loses its disk before it takes part, and either starts empty or never again.</summary>
    LostServer,
}

/// <summary>
/// Runs a Consul cluster with writes and changes of its voters, and replaces its servers at random. Every new leader must have every
/// acknowledged write, and only one imported cluster may ever have a leader. In the end, all servers must form one cluster.
/// </summary>
internal sealed class ImportSimulation
{
    private readonly Random _random;
    private readonly ImportScenario _scenario;
    private readonly bool _changesVoters;
    private readonly ModelHost[] _hosts;
    private readonly HashSet<int> _acknowledged = [];
    private readonly HashSet<ModelHost> _replaced = [];
    private readonly HashSet<ModelHost> _isolated = [];
    private ModelHost? _special;
    private string? _survivor;
    private int _sequence;

    public ImportSimulation(int seed, ImportScenario scenario)
    {
        (_random, _scenario, _changesVoters) = (new Random(seed), scenario, seed % 3 > 0);
        string[] ids = [.. Enumerable.Range(1, _random.GetItems([2, 3, 3, 3, 4, 5], 1)[0]).Select(static number => $"s{number}")];
        _hosts = [.. ids.Select(id => new ModelHost(id, ids, (ulong)_random.Next(2)))];
    }

    public HashSet<WaitCause> Causes { get; } = [];

    /// <summary>Whether the operator had to discard an import without a leader, or the log of a server that stayed outside.</summary>
    public bool NeededOperator { get; private set; }

    /// <summary>Whether a leader of the imported cluster was elected while the faults lasted.</summary>
    public bool MovedDuringFailures { get; private set; }

    private int VotersMin => _scenario == ImportScenario.LostServer ? 2 : 1;

    public void Run()
    {
        foreach (ModelHost host in _hosts) host.Start(Product.Consul);
        for (int steps = _random.Next(60); steps > 0; steps--) StepRaft(Pick());
        for (int steps = _random.Next(1500); steps > 0; steps--) Step();
        MovedDuringFailures = _survivor is not null;
        _isolated.Clear();
        if (Settle()) return;
        if (_scenario == ImportScenario.LostServer && _special is not null)
        {
            foreach (ModelHost host in _hosts)
            {
                host.Stop();
                host.Peers = [.. _hosts.Where(other => other != _special).Select(static other => other.Id)];
            }

            if (Settle()) return;
        }

        // With the same voters everywhere and no step back, the servers never need the operator.
        string waits = string.Join('\n', _hosts.Select(static host => $"{host.Id} {host.Announcement.Tag}: {host.Waiting?.Reason}"));
        Assert.True(_changesVoters || _scenario is ImportScenario.WaitingServersGoBack or ImportScenario.LostServer, waits);
        NeededOperator = true;
        foreach (ModelHost host in _hosts)
        {
            if (_survivor is null) host.Reset();
            else if (host.Cluster != _survivor) host.LoseDisk();
        }

        Assert.True(Settle(), waits);
    }

    private ModelHost Pick() => _hosts[_random.Next(_hosts.Length)];

    private bool Reaches(ModelHost from, ModelHost to) => from != to && _isolated.Contains(from) == _isolated.Contains(to);

    private void Step()
    {
        ModelHost host = Pick();
        switch (_random.Next(100))
        {
            case < 2:
                host.Stop();
                break;
            case < 14 when host.Running == Product.None:
                Start(host);
                break;
            case 14 when host.Running == Product.Consul:
                host.Stop();
                host.Start(Product.ConsulFast);
                _replaced.Add(host);
                break;
            case 15:
                if (!_isolated.Add(host) || _random.Next(2) == 0) _isolated.Clear();
                break;
            case >= 16 and < 50:
                Gossip(Pick(), host);
                break;
            case >= 50 and < 75:
                StepImport(host);
                break;
            case >= 75:
                StepRaft(host);
                break;
        }
    }

    private void Start(ModelHost host)
    {
        if (_scenario == ImportScenario.LostServer && _special is null && !host.HasTakenPart && _random.Next(3) == 0)
            (_special = host).LoseDisk();
        if (_scenario == ImportScenario.OneServerGoesBack && _special is null && host.HasTakenPart && host.Consul!.Voters.Length > 1)
        {
            foreach (ModelHost other in _hosts.Where(static other => other.Running == Product.Consul)) other.Stop();
            _special = host;
        }

        bool mayRunConsul = _scenario switch
        {
            ImportScenario.WaitingServersGoBack => !host.HasTakenPart,
            ImportScenario.OneServerGoesBack when _special is not null => host == _special,
            _ => host.Consul is not null && !_replaced.Contains(host),
        };
        host.Start(mayRunConsul && _random.Next(2) == 0 ? Product.Consul : Product.ConsulFast);
        if (host.Running == Product.ConsulFast) _replaced.Add(host);
    }

    /// <summary>Updates one entry of a view. A failure is noticed later than an announcement, so many entries are outdated.</summary>
    private void Gossip(ModelHost subject, ModelHost receiver, bool detectsFailure = false)
    {
        if (subject == receiver) return;
        if (subject.Running != Product.None && Reaches(subject, receiver)) receiver.View[subject.Id] = subject.Announcement;
        else if ((detectsFailure || _random.Next(8) == 0) && receiver.View.TryGetValue(subject.Id, out ImportPeer? known))
            receiver.View[subject.Id] = known with { IsAlive = false };
    }

    private void StepImport(ModelHost host)
    {
        host.Step($"cluster-{++_sequence}");
        if (host.Waiting is { } wait) Causes.Add(wait.Cause);
    }

    private void StepRaft(ModelHost host)
    {
        if (host.Active is not { } replica) return;
        ModelHost[] peers = [.. FindRaftPeers(host).Where(_ => _random.Next(4) > 0)];
        if (!replica.IsLeader)
        {
            if (_random.Next(3) == 0) Campaign(host, peers);
            return;
        }

        string changed = Pick().Id;
        string[] voters = replica.Voters.Contains(changed) ? [.. replica.Voters.Except([changed])] : [.. replica.Voters, changed];
        bool changesVoters = _changesVoters && host.Running == Product.Consul && replica.MayChangeVoters && voters.Length >= VotersMin
            && _random.Next(2) == 0;
        replica.Log.Add(changesVoters ? new ModelEntry(replica.Term, Voters: voters) : new ModelEntry(replica.Term, ++_sequence));
        if (_random.Next(3) > 0) Replicate(host, peers);
    }

    /// <summary>A server without a cluster ID accepts any Consul.Fast server.</summary>
    private IEnumerable<ModelHost> FindRaftPeers(ModelHost host) => _hosts.Where(other =>
        Reaches(host, other) && other.Active is not null && other.Running == host.Running
        && (host.Running == Product.Consul || other.Cluster.Length == 0 || other.Cluster == host.Cluster));

    private void Campaign(ModelHost host, IEnumerable<ModelHost> peers)
    {
        if (!host.Active!.Campaign(peers.Select(static peer => peer.Active!))) return;
        Assert.Empty(_acknowledged.Except(host.Active.Log.Select(static entry => entry.Write).OfType<int>()));
        if (host.Running == Product.ConsulFast) Assert.Equal(_survivor ??= host.Cluster, host.Cluster);
    }

    private void Replicate(ModelHost host, ModelHost[] peers)
    {
        int[] writes = host.Active!.Replicate(peers.Select(static peer => peer.Active!));
        Assert.False(host.Running == Product.Consul && _survivor is not null && writes.Except(_acknowledged).Any(IsLostByImport));
        _acknowledged.UnionWith(writes);
        if (host.Running == Product.Consul) return;
        foreach (ModelHost peer in peers.Where(static peer => peer.Own.Log.Count > 0)) peer.Cluster = host.Cluster;
    }

    /// <summary>Consul may still acknowledge an entry that a quorum stored before the import.</summary>
    private bool IsLostByImport(int write) =>
        !_hosts.Any(host => host.Cluster == _survivor && host.Own.Log.Exists(entry => entry.Write == write));

    /// <summary>Replaces the remaining servers on a healthy network. Returns whether all servers then have every write.</summary>
    private bool Settle()
    {
        ModelHost[] hosts = [.. _hosts.Where(host => host.Consul is not null || _random.Next(2) == 0 || _survivor is not null)];
        foreach (ModelHost host in _hosts.Where(host => host.Running == Product.Consul || !hosts.Contains(host))) host.Stop();
        foreach (ModelHost host in hosts.Where(static host => host.Running == Product.None)) host.Start(Product.ConsulFast);
        for (int round = 0; round < 20; round++)
        {
            foreach (ModelHost host in hosts)
            {
                foreach (ModelHost subject in _hosts) Gossip(subject, host, detectsFailure: true);
                StepImport(host);
            }
        }

        foreach (ModelHost host in hosts.Where(static host => host.Active is not null))
        {
            Campaign(host, FindRaftPeers(host));
            if (!host.Own.IsLeader) continue;
            Replicate(host, [.. FindRaftPeers(host)]);
            return hosts.All(other => other.Own.Log.SequenceEqual(host.Own.Log));
        }

        return false;
    }
}
