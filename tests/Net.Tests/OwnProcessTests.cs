using Xunit.Sdk;

namespace Consul.Fast.Net.Tests;

/// <summary>The tests of memory are only worth something if they can fail.</summary>
public sealed class OwnProcessTests
{
    [Fact]
    public async Task Failure_inside_is_one_outside()
    {
        TrueException failure = await Assert.ThrowsAsync<TrueException>(static () => OwnProcess.RunAsync(static async () =>
        {
            long before = OwnProcess.Held();
            byte[] kept = new byte[10_500_000];
            await Task.Yield();
            Assert.Fail($"{(OwnProcess.Held() - before) / 1_000_000} MB of {kept.Length} bytes");
        }));

        Assert.Contains("10 MB of 10500000 bytes", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Common_process_is_not_measured() => Assert.Throws<InvalidOperationException>(static () => OwnProcess.Held());
}
