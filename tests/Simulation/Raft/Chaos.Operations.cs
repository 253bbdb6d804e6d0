namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>The faults that operators and schedulers cause: reused addresses, replaced disks and planned stops.</summary>
internal sealed partial class Chaos
{
    private void AddOperatorFaults()
    {
        SimShape shape = _cluster.Shape;
        if (shape.LosesDisks && (shape.ChangesMembers || shape.Restores || shape.ReusesAddresses))
            throw new NotSupportedException($"shape {shape}: d cannot be combined with m, r or a");
        if (shape.WipesDisks && (shape.Spares > 0 || shape.IsMixed || shape.ChangesMembers || shape.Restores || shape.HasOlderPeers))
            throw new NotSupportedException($"shape {shape}: w cannot be combined with spares, m, x, r or o");
        if (shape.ReusesAddresses && (shape.Spares > 0 || shape.IsMixed || shape.ChangesMembers))
            throw new NotSupportedException($"shape {shape}: a cannot be combined with spares, m or x");
        // With older peers, a server that moves during a term can be counted at both addresses, so all servers restart together.
        bool movesData = shape is { ReusesAddresses: true, WipesDisks: false };
        if (movesData) Add(shape.HasOlderPeers ? 10 : 3, () => ExchangeAddresses(restartsAll: true));
        if (movesData && !shape.HasOlderPeers)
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

        if (shape.WipesDisks)
        {
            Add(6, () => TryWipe(_cluster.Pick()));
            Add(6, () => WithLeader(leader => WipeBesideLaggard(leader, _cluster.Pick())));
            if (shape.ReusesAddresses) Add(8, () => WipeAndExchange(_cluster.Pick(), _cluster.Pick()));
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

    private bool TryWipe(SimServer server)
    {
        Restart(server);
        return _diskLoss.TryWipe(server);
    }

    /// <summary>Lets a server miss some entries. Then the leader stops for a long time, and other servers lose those entries.</summary>
    private void WipeBesideLaggard(SimServer leader, SimServer laggard)
    {
        Crash(laggard, TimeSpan.FromSeconds(1));
        _cluster.Time.After(TimeSpan.FromMilliseconds(900), () =>
        {
            if (_stopped) return;
            Crash(leader, TimeSpan.FromSeconds(6));
            foreach (SimServer server in _cluster.Servers.Where(server => server != leader && server != laggard && _random.Below(4) > 0))
                TryWipe(server);
        });
    }

    /// <summary>Restarts two servers with empty disks, each at the address of the other.</summary>
    private void WipeAndExchange(SimServer first, SimServer second)
    {
        if (!TryWipe(first) || !TryWipe(second)) return;
        (string firstAddress, string secondAddress) = (first.Address, second.Address);
        first.MoveTo(secondAddress);
        second.MoveTo(firstAddress);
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
