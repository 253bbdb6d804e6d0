using Consul.Fast.Daemon.Server.Dataplanes;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Tests.Xds;

public sealed class StreamBalancerTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(8, 3, 256, 256, 1)]
    [InlineData(300, 0, 330, 330, 1)]
    [InlineData(1024, 3, 376, 564, 3)]
    [InlineData(5000, 3, 1834, 2750, 10)]
    public void Share_follows_the_proxies_and_servers(int proxies, int servers, int limit, int admissionLimit, int drainsPerSecond) =>
        Assert.Equal(new StreamShare(limit, admissionLimit, drainsPerSecond), StreamShare.Divide(proxies, servers));

    [Fact]
    public void Streams_above_a_lower_limit_drain_gradually_and_an_idle_server_measures_nothing()
    {
        (int servers, int measured, int drained) = (1, 0, 0);
        var balancer = new StreamBalancer(Measure, updatesPerSecond: 0, NoMetrics.Instance, _time);
        IDisposable[] slots = [.. Enumerable.Range(0, 9).Select(_ => balancer.TryAdd(() => drained++)!)];
        Assert.Null(balancer.TryAdd(() => drained++));

        servers = 2;
        foreach (int expected in (int[])[1, 2, 3, 4, 4])
        {
            _time.Advance(s_second);
            Assert.Equal(expected, drained);
        }

        IDisposable admitted = balancer.TryAdd(() => drained++)!;
        Assert.Null(balancer.TryAdd(() => drained++));
        foreach (IDisposable slot in slots.Append(admitted)) slot.Dispose();
        measured = 0;
        _time.Advance(s_second * 10);
        Assert.Equal(0, measured);
        Assert.NotNull(balancer.TryAdd(() => drained++));

        StreamShare Measure()
        {
            measured++;
            return servers == 1 ? new StreamShare(9, 9, 1) : new StreamShare(5, 6, 1);
        }
    }

    [Fact]
    public void Updates_take_turns_only_with_a_rate_limit()
    {
        StreamBalancer paced = Create(2), unlimited = Create(0);
        Assert.Equal([TimeSpan.Zero, s_second / 2, s_second], [paced.ReserveUpdate(), paced.ReserveUpdate(), paced.ReserveUpdate()]);
        _time.Advance(s_second * 2);
        Assert.Equal(TimeSpan.Zero, paced.ReserveUpdate());
        Assert.Equal(TimeSpan.Zero, unlimited.ReserveUpdate() + unlimited.ReserveUpdate());

        StreamBalancer Create(double rate) => new(static () => StreamShare.All, rate, NoMetrics.Instance, _time);
    }
}
