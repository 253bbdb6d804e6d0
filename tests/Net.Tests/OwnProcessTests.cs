using Xunit.Sdk;

namespace Consul.Fast.Net.Tests;

/// <summary>Checks that memory tests, which run in a child process, are able to fail.</summary>
public sealed class OwnProcessTests
{
    [Fact]
    public async Task Child_process_failure_fails_the_test()
    {
        TrueException failure = await Assert.ThrowsAsync<TrueException>(static () => OwnProcess.RunAsync(static async () =>
        {
            long before = OwnProcess.Held();
            byte[] retained = new byte[10_500_000];
            await Task.Yield();
            Assert.Fail($"{(OwnProcess.Held() - before) / 1_000_000} MB of {retained.Length} bytes");
        }));

        Assert.Contains("10 MB of 10500000 bytes", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Measuring_the_shared_process_throws() => Assert.Throws<InvalidOperationException>(static () => OwnProcess.Held());
}
