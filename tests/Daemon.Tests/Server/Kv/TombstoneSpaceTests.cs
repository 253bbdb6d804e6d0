using Consul.Fast.Daemon.Server.Leader;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>
/// A queue whose tombstones take 1,000 bytes each, in a KV store with a limit of 100,000 bytes. Their keys have another 12,500 bytes.
/// </summary>
public sealed class TombstoneSpaceTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private TestServer _server = null!;
    private TombstoneReaper _reaper = null!;
    private int _keys;

    private int Tombstones => _server.Store.Current.TombstoneIndexes(ulong.MaxValue).Count;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(memoryLimit: 200_000);
        _server.KvQuota.ConfiguredLimit = 100_000;
        _reaper = new TombstoneReaper(_server.Store, _server.Commands, _time, NullLogger.Instance) { Quota = _server.KvQuota };
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Queue_that_would_fill_the_store_in_three_minutes_is_never_rejected()
    {
        for (int round = 0; round < 12; round++)
        {
            for (int i = 0; i < 20; i++) Assert.Equal(200, await PassAsync());
            await ReapAsync(rounds: 1);
        }

        Assert.InRange(Tombstones, 40, 60);
    }

    [Theory]
    [InlineData(100_000, 56, 56)]
    [InlineData(100_000, 57, 0)]
    [InlineData(-1, 57, 57)]
    public async Task Tombstones_are_reaped_early_only_if_they_exceed_the_free_space(long limit, int deletions, int retained)
    {
        _server.KvQuota.ConfiguredLimit = limit;
        for (int i = 0; i < deletions; i++) await PassAsync();
        await ReapAsync(rounds: 28);
        Assert.Equal(retained, Tombstones);
    }

    [Fact]
    public async Task Burst_is_rejected_at_the_limit_until_its_tombstones_are_a_minute_old()
    {
        Assert.Equal(200, (await _server.PutAsync("/v1/kv/other", "")).Status);
        for (int i = 0; i < 112; i++) Assert.Equal(200, await PassAsync());
        Assert.Equal(507, await PassAsync());
        Assert.Equal(200, (await _server.DeleteAsync("/v1/kv/other")).Status);

        await ReapAsync(rounds: 2);
        Assert.Equal(507, await PassAsync());
        await ReapAsync(rounds: 1);
        Assert.Equal(200, await PassAsync());
    }

    /// <summary>Creates and deletes a new key in one transaction, and returns the status.</summary>
    private async Task<int> PassAsync()
    {
        string key = $"queue/{_keys++}/".PadRight(952, 'k');
        string body = $$$"""[{"KV":{"Verb":"set","Key":"{{{key}}}"}},{"KV":{"Verb":"delete","Key":"{{{key}}}"}}]""";
        return (await _server.PutAsync("/v1/txn", body)).Status;
    }

    private async Task ReapAsync(int rounds)
    {
        for (int i = 0; i < rounds; i++)
        {
            _time.Advance(TombstoneReaper.Granularity);
            await _reaper.RunAsync();
        }
    }
}
