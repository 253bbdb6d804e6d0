namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>The faults that operators and schedulers cause: reused addresses, replaced disks and planned stops.</summary>
internal sealed partial class Chaos
{
    private void AddOperatorFaults()
    {
        SimShape shape = _cluster.Shape;
        if (shape.LosesDisks && (shape.ChangesMembers || shape.Restores || shape.ReusesAddresses))
            throw new NotSupportedException($"shape {shape}: d cannot be combined with m, r or a");
        if (shape.ReusesAddresses && (shape.Spares > 0 || shape.IsMixed || shape.ChangesMembers))
            throw new NotSupportedException($"shape {shape}: a cannot be combined with spares, m or x");
        // With older peers, a server that moves during a term can be counted at both addresses, so all servers restart together.
        if (shape.ReusesAddresses) Add(shape.HasOlderPeers ? 10 : 3, () => ExchangeAddresses(restartsAll: true));
        if (shape is { ReusesAddresses: true, HasOlderPeers: false })
        {
            Add(6, () => TakeOverAddress(_cluster.Pick(), _cluster.Pick()));
            Add(3, () => WithLeader(leader => TakeOverAddress(leader, _cluster.Pick())));
            Add(4, () => ExchangeAddresses(restartsAll: false));
            Add(4, TakeOverFromNextLeader);
        }

        if (shape.LosesDisks)
        {
            Add(8, () => LoseDisk(_cluster.Pick()));
            Add(8, () => WithLeader(LoseDisk));
        }

        if (shape.HasStoppingServers)
        {
            Add(5, () => Stop(_cluster.Pick()));
            Add(3, () => WithLeader(Stop));
        }
    }

    /// <summary>Restarts a server at the address of another, which restarts at a new address.</summary>
    private void TakeOverAddress(SimServer former, SimServer next)
    {
        string address = former.Address;
        Restart(former);
        former.Move();
        if (next == former) return;
        Restart(next);
        next.MoveTo(address);
    }

    /// <summary>Gives the address of the next leader to a server that has missed its election, before that leader is heard.</summary>
    private void TakeOverFromNextLeader()
    {
        SimServer next = _cluster.Pick();
        Crash(next, TimeSpan.FromSeconds(4));
        WithLeader(HandOver);
        _cluster.Ledger.Elected += OnElected;

        void OnElected(SimServer leader)
        {
            _cluster.Ledger.Elected -= OnElected;
            _cluster.Time.After(TimeSpan.Zero, () =>
            {
                if (_stopped || next.IsUp) return;
                CutOff(leader);
                TakeOverAddress(leader, next);
                next.Start();
            });
        }
    }

    /// <summary>Restarts two or more servers, each at the address of the next. The last one sometimes gets a new address instead.</summary>
    private void ExchangeAddresses(bool restartsAll)
    {
        SimServer[] all = _cluster.Servers;
        SimServer[] circle = [.. all.OrderBy(_ => _random.NextUInt64()).Take(2 + (int)_random.Below((ulong)all.Length - 1))];
        string[] addresses = [.. circle.Select(static server => server.Address)];
        foreach (SimServer server in restartsAll ? all : circle) Restart(server);
        for (int i = 0; i < circle.Length; i++) circle[i].MoveTo(addresses[(i + 1) % circle.Length]);
        if (_random.Below(3) == 0) circle[^1].Move();
    }

    private void Restart(SimServer server) => Crash(server, Duration());

    private void ReconcileForEver()
    {
        if (_stopped) return;
        WithLeader(leader => Membership.CorrectAddresses(_cluster, leader));
        _cluster.Time.After(_random.Spread(TimeSpan.FromMilliseconds(300)), ReconcileForEver);
    }

    private void LoseDisk(SimServer server)
    {
        if (!server.IsUp) return;
        server.Crash(rejectsQuickly: _random.Below(2) == 0);
        _cluster.Time.After(_random.Below(2) == 0 ? Duration() : TimeSpan.FromMilliseconds(_random.Below(100)), () =>
        {
            if (server.IsUp) return;
            _diskLoss.TryReplace(server);
            server.Start();
        });
    }

    /// <summary>Makes a server decline leadership. Some servers then restart, and the others hang in their shutdown.</summary>
    private void Stop(SimServer server)
    {
        if (server.IsForeign) return;
        server.BeginStop();
        if (_random.Below(2) == 0) return;
        server.After(Duration(), () =>
        {
            if (!_stopped) Restart(server);
        });
    }

    /// <summary>
    /// Restarts only as many stopping servers as the cluster needs to recover: one voter must be willing to lead, although its log may be
    /// behind. If the voters can change, no server is sure to be one.
    /// </summary>
    private void EndStops()
    {
        bool hasFixedVoters = _cluster.Shape is { ChangesMembers: false, ReusesAddresses: false };
        foreach (SimServer server in _cluster.Servers.Where(static server => server.IsStopping))
        {
            if (hasFixedVoters && _cluster.Servers.Any(IsWilling)) return;
            server.Crash(rejectsQuickly: true);
            server.Start();
        }

        static bool IsWilling(SimServer server) => !server.IsStopping && server.Core.Latest.Configuration.IsVoter(server.Id);
    }
}
