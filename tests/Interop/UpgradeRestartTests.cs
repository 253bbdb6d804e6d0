using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Upgrades a client agent of the newest release with the systemd unit's restart signal.</summary>
public sealed class UpgradeRestartTests
{
    [PeerTheory(EarlierVersion.Name)]
    [InlineData("retry_join")]
    [InlineData("node_name")]
    [InlineData("bind_addr")]
    [InlineData("datacenter")]
    [InlineData(null)]
    public async Task Client_leaves_only_after_a_change(string? setting)
    {
        using var scenario = new RestartScenario();
        await scenario.StartAsync(EarlierVersion.GetProgram(UpgradeTests.NewestRelease));
        if (setting is null) await scenario.AssertUnchangedRestartIsUnnoticedAsync();
        else await scenario.AssertChangeTakesEffectAsync(setting, isVisibleAtStop: true);
    }
}
