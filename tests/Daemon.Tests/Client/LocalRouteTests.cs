using Consul.Fast.Daemon.Client.Core;
using static Consul.Fast.Daemon.Tests.Client.RouteModel;

namespace Consul.Fast.Daemon.Tests.Client;

public sealed class LocalRouteTests
{
    private static readonly string[] s_voters = ["s1", "s2", "s3", "s4", "s5"];

    private readonly RouteModel _model = new();

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 11)]
    public void Healthy_client_probes_only_its_own_server(int servers, int probes)
    {
        foreach (string node in s_voters[..servers]) _model.Add(node, Current);
        Assert.Equal(Enumerable.Repeat("s1", probes), _model.Run(110).Probed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Reads_leave_a_server_that_is_cut_off_or_unresponsive(bool responds)
    {
        _model.Add("s1", responds ? Lagging : null).Add("s2", Lagging).Add("s3", TimeSpan.Zero).Run(1);
        Assert.Equal(("s3", true), (_model.Head, _model.HasBetter("s1")));
    }

    [Fact]
    public void Nothing_moves_while_no_server_is_current()
    {
        _model.Add("s1", Current).Add("s2", Current).Route.RequestProbe(Address("s2"));
        _model.Run(1);
        _model.Lags["s1"] = _model.Lags["s2"] = Lagging;
        _model.OnProbed = _ => Assert.Equal(("s1", false), (_model.Head, _model.HasBetter("s1")));
        _model.Run(200);
    }

    [Fact]
    public void Failures_of_the_other_servers_do_not_bring_back_a_lagging_one()
    {
        _model.Add("s1", Lagging).Add("s2", Current).Add("s3", Current).Run(1);
        for (int i = 0; i < 20; i++)
        {
            Assert.Equal(i % 2 == 0 ? "s2" : "s3", _model.Head);
            _model.Route.Fail(Address(_model.Head));
            _model.Run(0.5);
        }

        _model.Lags["s1"] = Current;
        _model.Route.Fail(Address(_model.Head));
        Assert.False(_model.Run(3).HasBetter("s1"));
    }

    [Fact]
    public void Replaced_server_is_not_probed_until_it_is_needed()
    {
        _model.Add("s1", null).Add("s2", Current).Run(1).Probed.Clear();
        Assert.DoesNotContain("s1", _model.Run(100).Probed);
        _model.Lags["s1"] = Lagging;
        _model.Route.MarkSilent(Address("s2"), _model.Now);
        _model.Lags["s2"] = null;
        Assert.Equal("s1", _model.Run(0.1).Head);
    }

    [Fact]
    public void Probe_from_before_a_silence_does_not_clear_it()
    {
        _model.Add("s1", Current).Add("s2", Current);
        RpcServerAddress early = Assert.Single(_model.Route.StartProbes([], nodes: 3, _model.Now).Started);
        _model.Route.MarkSilent(early, _model.Run(1).Now);
        _model.Route.EndProbe(early, Current);
        Assert.Equal("s2", _model.Run(0.1).Head);
    }

    [Fact]
    public void Requested_probes_are_limited()
    {
        foreach (string node in s_voters) _model.Add(node, Lagging);
        for (int i = 0; i < 200; i++) _model.Run(0.1).Route.RequestProbe(Address(_model.Head));
        Assert.All(_model.Probed.CountBy(static node => node), static probes => Assert.InRange(probes.Value, 9, 14));
    }

    [Fact]
    public void Server_that_is_only_waited_on_is_probed_too()
    {
        _model.Add("s1", Current).Add("s2", Lagging).InUse.Add(Address("s2"));
        Assert.True(_model.Run(1).HasBetter("s2"));
    }

    [Fact]
    public void Blocking_queries_leave_a_failed_server_for_the_only_other_one()
    {
        _model.Add("s1", null).Add("s2", TimeSpan.Zero).Route.Remove("s1");
        Assert.True(_model.HasBetter("s1"));
        _model.Route.MarkSilent(Address("s2"), _model.Now);
        Assert.False(_model.HasBetter("s1"));
    }

    [Fact]
    public void Rebalance_selects_a_current_server_at_random()
    {
        IEnumerable<string> heads = Enumerable.Range(0, 100).Select(
            static seed => new RouteModel(seed).Add("s1", Current).Add("s2", Lagging).Add("s3", Current).Run(121).Head);
        Assert.Equal(["s1", "s3"], heads.Distinct().Order());
    }

    [Fact]
    public void Order_is_unchanged_when_no_server_responds()
    {
        _model.Add("s1", null).Add("s2", null).Add("s3", null).Run(400);
        Assert.Equal(["s1", "s2", "s3"], _model.Route.Order.All.Select(static server => server.Node));
    }

    [Theory]
    [InlineData(3, 1, 0, 120)]
    [InlineData(3, 1, 0.5, 150)]
    [InlineData(64_000, 5, 0.5, 200)]
    [InlineData(64_000, 0, 0.5, 1000)]
    public void Large_clusters_rebalance_less_often(int nodes, int servers, double chance, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), LocalRoute.GetRebalanceInterval(nodes, servers, chance));

    [Fact]
    public void Only_a_current_replica_is_selected_while_the_voters_are_current()
    {
        _model.Add("s1", TimeSpan.Zero).Add("r-silent", null).Add("r-lagging", Lagging).Add("r-forwarding", TimeSpan.Zero);
        _model.OnProbed = _ => Assert.Equal("s1", _model.StaleHead);
        _model.Run(5).OnProbed = static _ => { };
        _model.Lags["r-lagging"] = Current;
        Assert.Equal("r-lagging", _model.Run(2).StaleHead);
        Assert.Equal(["s1"], _model.Route.Order.All.Select(static server => server.Node));
        _model.Route.Overtake(Address("r-lagging"), _model.Now);
        Assert.Equal(("s1", "r-lagging"), (_model.StaleHead, _model.Run(2).StaleHead));
    }

    [Fact]
    public void Lagging_replica_serves_stale_reads_during_an_outage()
    {
        Assert.Equal("r1", _model.Add("s1", Lagging).Add("r1", Lagging).Run(1).StaleHead);
        Assert.False(_model.HasBetter("r1"));
        _model.Lags["s1"] = Current;
        Assert.Equal(("s1", true), (_model.Run(10).StaleHead, _model.HasBetter("r1")));
        _model.Route.Remove("s1");
        Assert.Equal(("r1", "r1"), (_model.StaleHead, _model.Head));
    }

    [Fact]
    public void Server_that_changes_its_role_is_listed_once()
    {
        Assert.Equal("r1", _model.Add("s1", Current).Add("r1", Current).Run(1).StaleHead);
        _model.Route.Put(Address("r1"), isReplica: false, rank: 0);
        Assert.Equal(["s1", "r1"], _model.Route.Order.ForStaleReads.Select(static server => server.Node));
        Assert.Equal(2, _model.Route.Order.Count);
    }

    [Fact]
    public void Unhealthy_server_is_not_first_while_another_is_known_to_be_current()
    {
        for (int seed = 0; seed < 60; seed++) RunRandomReports(seed);
    }

    private static void RunRandomReports(int seed)
    {
        var random = new Random(seed);
        var model = new RouteModel(seed);
        string[] voters = s_voters[..random.Next(2, 6)];
        foreach (string node in voters) model.Add(node, Current);
        Dictionary<string, TimeSpan> unhealthySince = [], currentAt = [];
        model.OnProbed = node => Observe(node, isCurrent: model.Lags[node] == Current);
        for (int step = 0; step < 150; step++)
        {
            string node = random.Next(2) == 0 ? model.Head : voters[random.Next(voters.Length)];
            switch (random.Next(6))
            {
                case 0:
                    model.Lags[node] = random.GetItems<TimeSpan?>([Current, Current, Lagging, null], 1)[0];
                    break;
                case 1:
                    model.Route.Fail(Address(node));
                    break;
                case 2:
                    model.Route.Overtake(Address(node), model.Now);
                    break;
                case 3:
                    model.Route.MarkSilent(Address(node), model.Now);
                    Observe(node, isCurrent: false);
                    break;
                default:
                    model.Route.RequestProbe(Address(node));
                    break;
            }

            AssertHead();
            model.Run(random.NextDouble() * 2);
        }

        // Any current server is found, and is then left only by rebalancing.
        model.Lags[voters[random.Next(voters.Length)]] = Current;
        Assert.Equal(Current, model.Lags[model.Run(25).Head]);
        Assert.InRange(Enumerable.Range(0, 110).Select(_ => model.Run(1).Head).Distinct().Count(), 1, 2);

        void Observe(string node, bool isCurrent)
        {
            currentAt.Remove(node);
            if (isCurrent) currentAt[node] = model.Now;
            if (isCurrent) unhealthySince.Remove(node);
            else unhealthySince.TryAdd(node, model.Now);
            AssertHead();
        }

        void AssertHead() => Assert.False(
            unhealthySince.TryGetValue(model.Head, out TimeSpan since) && currentAt.Values.Any(at => at >= since),
            $"seed {seed}: {model.Head} is first at {model.Now}");
    }
}
