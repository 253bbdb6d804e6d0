using System.Globalization;
using Consul.Fast.Daemon.Telemetry.Traffic;

namespace Consul.Fast.Daemon.Tests.Telemetry;

/// <summary>Tests the bounded counter of the most frequent names.</summary>
public sealed class TopCounterTests
{
    [Fact]
    public void Most_frequent_names_survive_high_cardinality()
    {
        var counter = new TopCounter();
        for (int i = 0; i < 50_000; i++)
        {
            counter.Add(i.ToString(CultureInfo.InvariantCulture), 1);
            if (i % 5 == 0) counter.Add("often", 2);
            if (i % 9 == 0) counter.Add("sometimes", 1);
        }

        IReadOnlyList<TopCounter.UsageCounter> top = counter.Top(int.MaxValue);
        Assert.Equal(["often", "sometimes"], top.Take(2).Select(static use => use.Name));
        Assert.Equal((10_000, 20_000), (top[0].Requests, top[0].Milliseconds));
        Assert.True(top.Count <= 4096);
    }
}
