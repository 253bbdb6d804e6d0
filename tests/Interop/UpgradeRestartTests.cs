using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Upgrades a client agent of an earlier release with the systemd unit's restart signal.</summary>
public sealed class UpgradeRestartTests
{
    public static TheoryData<string?> Settings => new() { "retry_join", "node_name", "bind_addr", "datacenter", (string?)null };

    [PeerTheory(EarlierVersion.Name)]
    [MemberData(nameof(Settings))]
    public Task Client_leaves_only_after_a_change(string? setting) => UpgradeAsync(UpgradeTests.NewestRelease, setting);

    /// <summary>Release 0.3.0 leaves at its stop if the join list has changed.</summary>
    [PeerTheory(EarlierVersion.Name)]
    [Trait("Suite", "Release")]
    [MemberData(nameof(Settings))]
    public Task Client_of_an_older_release_leaves_only_after_a_change(string? setting) => UpgradeAsync("76ed4ae1", setting);

    /// <summary>Release 0.2.0 does not write <c>serf/deferred-leave</c>.</summary>
    [PeerTheory(EarlierVersion.Name)]
    [Trait("Suite", "Release")]
    [MemberData(nameof(Settings))]
    public Task Client_without_recorded_settings_leaves_only_after_a_change(string? setting) => UpgradeAsync("c8cdda15", setting);

    private static async Task UpgradeAsync(string release, string? setting)
    {
        using var scenario = new RestartScenario();
        await scenario.StartAsync(EarlierVersion.GetProgram(release));
        if (setting is null) await scenario.AssertUnchangedRestartIsUnnoticedAsync();
        else await scenario.AssertChangeTakesEffectAsync(setting, isVisibleAtStop: true);
    }
}
