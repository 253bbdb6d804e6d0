using System.Text;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Delta.Core;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Xds;

/// <summary>Runs the delta core against <see cref="ModelEnvoy"/> with random snapshots, message delays and reconnects.</summary>
public sealed class DeltaSimulationTests
{
    private const int Rounds = 300;

    [Fact]
    public void Client_converges_without_a_timeout() => Gen.Int.Holds(static seed =>
    {
        var run = new Run(seed);
        run.Churn(invalid: 0);
        run.Settle();
        run.AssertConverged();
    }, Rounds);

    [Fact]
    public void Rejections_cause_no_loop_and_valid_resources_arrive_afterwards() => Gen.Int.Holds(static seed =>
    {
        var run = new Run(seed);
        run.Churn(invalid: 0.2);
        run.Settle();
        run.Change(invalid: 0);
        do
        {
            run.Envoy.TimeOut();
            run.Settle();
        }
        while (run.Envoy.IsWarming);
        run.AssertConverged();
    }, Rounds);

    [Fact]
    public void Routes_never_refer_to_a_cluster_without_endpoints() => Gen.Int.Holds(static seed =>
    {
        var run = new Run(seed);
        for (int snapshot = 0; snapshot < 10; snapshot++)
        {
            run.Change(invalid: 0);
            run.Settle(() => Assert.All(
                run.Envoy[ResourceType.Route].Values,
                route => Assert.Contains(ModelEnvoy.GetText(route).Split(' ')[1], run.Envoy[ResourceType.Endpoints].Keys)));
        }
    }, Rounds);

    private sealed class Run
    {
        private const int StepsMax = 500;

        private readonly Random _random;
        private readonly Queue<DeltaResponse> _responses = new();
        private DeltaCore _core = new(Assert.Fail);
        private ProxyResources _desired = null!;

        public Run(int seed)
        {
            _random = new Random(seed);
            Envoy.Connect();
        }

        public ModelEnvoy Envoy { get; } = new();

        /// <summary>Mixes snapshots and reconnects with the delivery of single messages.</summary>
        public void Churn(double invalid)
        {
            Change(invalid);
            for (int step = 0; step < 100; step++)
            {
                int choice = _random.Next(100);
                if (choice < 15) Change(invalid);
                else if (choice < 18) Reconnect();
                else Deliver();
            }
        }

        /// <summary>Creates a snapshot. Few names and versions make it likely that a resource returns to an earlier version.</summary>
        /// <param name="invalid">The probability that a resource is invalid.</param>
        public void Change(double invalid)
        {
            string[] clusters = ["c0", .. Pick("c1", "c2", "c3")], listeners = Pick("l0", "l1", "l2");
            _desired = new ProxyResources(
                new(clusters.Select(name => Create(name, "cluster", [name]))), new(clusters.Select(name => Create(name, "endpoints", []))),
                new(listeners.Select(name => Create(name, "listener", [name]))),
                new(listeners.Select(name => Create(name, clusters[_random.Next(clusters.Length)], []))));
            _core.Update(_desired);
            Respond();

            string[] Pick(params string[] names) => [.. names.Where(_ => _random.Next(3) > 0)];

            XdsResource Create(string name, string content, string[] children) => new(
                name, Encoding.UTF8.GetBytes($"{name} {content} {(_random.NextDouble() < invalid ? ModelEnvoy.Invalid : _random.Next(2))}"),
                children);
        }

        public void Settle(Action? check = null)
        {
            for (int step = 0; Deliver(); step++)
            {
                Assert.True(step < StepsMax, "the exchange does not end");
                check?.Invoke();
            }
        }

        public void AssertConverged()
        {
            Assert.False(Envoy.IsWarming);
            Assert.Empty(_core.InFlight);
            foreach (ResourceType type in ResourceType.All)
                Assert.Equal(_desired[type].Items.Select(ModelEnvoy.GetText), Envoy[type].Values.Select(ModelEnvoy.GetText).Order(StringComparer.Ordinal));
        }

        private bool Deliver()
        {
            if (Envoy.Requests.Count > 0 && (_responses.Count == 0 || _random.Next(2) == 0))
            {
                Assert.True(_core.Receive(Envoy.Requests.Dequeue(), isEnvoy: true));
                Respond();
                return true;
            }

            if (!_responses.TryDequeue(out DeltaResponse? response)) return false;
            Envoy.Receive(response);
            return true;
        }

        private void Respond()
        {
            while (_core.Next() is { } response) _responses.Enqueue(response);
        }

        private void Reconnect()
        {
            _responses.Clear();
            _core = new DeltaCore(Assert.Fail);
            _core.Update(_desired);
            Envoy.Connect();
        }
    }
}
