using Consul.Fast.Daemon.Pools;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class GivenUpTests
{
    [Fact]
    public void Only_the_cluster_that_went_on_makes_a_server_given_up()
    {
        var lost = new ClusterIdentity(null, NullLogger.Instance);
        var left = new ClusterIdentity(null, NullLogger.Instance);
        lost.Learn(ClusterIdentity.NewId());
        left.Learn(lost.NextId());
        left.Replace(left.NextId());
        foreach (string other in (string[])["", "x", "ffffffff-ffff-4fff-ffff-ffffffffffff", lost.Id]) lost.Meet(other);
        left.Meet(lost.Id);
        Assert.Equal((false, false), (lost.IsGivenUp, left.IsGivenUp));
        lost.Meet(left.Id);
        Assert.True(lost.IsGivenUp);
        lost.Replace(left.Id);
        Assert.False(lost.IsGivenUp);
        Assert.NotEqual(left.NextId(), left.NextId());
    }
}
