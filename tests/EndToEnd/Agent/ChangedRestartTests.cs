using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A restart makes a client agent leave its cluster only if its identity or its join list has changed.</summary>
public sealed class ChangedRestartTests : IDisposable
{
    private readonly RestartScenario _scenario = new();

    public void Dispose() => _scenario.Dispose();

    [Theory]
    [InlineData("retry_join", true)]
    [InlineData("data_dir", true)]
    [InlineData("retry_join", false)]
    [InlineData("node_name", false)]
    [InlineData("bind_addr", false)]
    [InlineData("datacenter", false)]
    public async Task Changed_setting_takes_effect(string setting, bool isVisibleAtStop)
    {
        await _scenario.StartAsync();
        await _scenario.AssertChangeTakesEffectAsync(setting, isVisibleAtStop);
    }

    [Fact]
    public async Task Unchanged_restart_and_a_later_crash_end_no_session()
    {
        await _scenario.StartAsync();
        await _scenario.AssertUnchangedRestartIsUnnoticedAsync();
        await _scenario.AssertRejoinAfterCrashAsync();
    }

    [Fact]
    public async Task Clone_does_not_make_its_original_leave()
    {
        await _scenario.StartAsync();
        await _scenario.AssertCloneSparesOriginalAsync();
    }
}
