using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;

namespace Consul.Fast.Storage.Tests.ConfigEntries;

public sealed class SplitWeightTests
{
    [Theory]
    [InlineData(1e30f, 10f)]
    [InlineData(-1e30f, -10f)]
    [InlineData(9e16f, 9e16f)]
    [InlineData(float.PositiveInfinity, float.NaN)]
    public void Extreme_weights_are_rejected(float first, float second)
    {
        var entry = new ServiceSplitterConfigEntry { Name = "web", Splits = [new(first, "a", "", ""), new(second, "b", "", "")] };
        string? error = ServiceSplitterRules.Check(ServiceSplitterRules.Normalize(entry));
        Assert.StartsWith("the sum of all split weights must be 100, not ", error, StringComparison.Ordinal);
    }
}
