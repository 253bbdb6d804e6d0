using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Upgrades a client agent of the previous release with the systemd unit's restart signal.</summary>
public sealed class UpgradeRestartTests
{
    public static TheoryData<string?> Settings => new() { "retry_join", "node_name", "bind_addr", "datacenter", (string?)null };

    [PeerTheory(EarlierVersion.Name)]
    [MemberData(nameof(Settings))]
    public async Task Client_leaves_only_after_a_change(string? setting)
    {
        using var scenario = new RestartScenario();
        await scenario.StartAsync(EarlierVersion.GetProgram(UpgradeTests.NewestRelease));
        if (setting is null) await scenario.AssertUnchangedRestartIsUnnoticedAsync();
        else await scenario.AssertChangeTakesEffectAsync(setting, isVisibleAtStop: true);
    }
}
