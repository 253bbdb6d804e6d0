using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Net.Tests.Tasks;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 20)]
    [InlineData(3, 40)]
    [InlineData(4, 60)]
    [InlineData(int.MaxValue, 60)]
    public void Delay_for_a_counted_retry_doubles_up_to_the_maximum(int retry, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), Backoff.ForRetry(retry, TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(1)));
}
