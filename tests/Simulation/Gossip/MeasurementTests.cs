using System.Globalization;

namespace Consul.Fast.Simulation.Tests.Gossip;

/// <summary>Measures one small pool the way <c>perf/Gossip</c> measures large pools.</summary>
public sealed class MeasurementTests
{
    [Fact]
    public void All_members_detect_a_crash_and_receive_an_event()
    {
        string[] line = new Measurement(new MeasurementPlan(100, Lifeguard: true, SlowPercent: 0, Seed: 1, TimeSpan.FromSeconds(60))).Run().Split(',');
        Dictionary<string, string> values = MeasurementPlan.CsvHeader.Split(',').Zip(line).ToDictionary(pair => pair.First, pair => pair.Second);
        Assert.Equal("0", values["undetected"]);
        Assert.Equal("0", values["false_healthy_members"]);
        Assert.InRange(double.Parse(values["event_100_s"], CultureInfo.InvariantCulture), 0.2, 5);
        // The minimum suspicion timeout for 100 nodes is 8 s. Detecting and broadcasting the failure takes a few more seconds.
        Assert.InRange(double.Parse(values["detect_first_s"], CultureInfo.InvariantCulture), 8, 20);
        Assert.InRange(double.Parse(values["detect_100_s"], CultureInfo.InvariantCulture), 8, 30);
    }
}
