using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.State;

public sealed class AutopilotCommandTests
{
    [Fact]
    public void Configuration_is_initially_null()
    {
        using var fixture = new StateFixture();
        Assert.Null(fixture.State.Autopilot);
    }

    [Fact]
    public void Set_stores_the_config_and_keeps_its_create_index()
    {
        using var fixture = new StateFixture();
        Assert.Null(fixture.Apply(Request(trailing: 250)));
        Assert.Equal(Configuration(250, create: 1, modify: 1), fixture.State.Autopilot);
        Assert.Null(fixture.Apply(Request(trailing: 7, modifyIndex: 99)));
        Assert.Equal(Configuration(7, create: 1, modify: 2), fixture.State.Autopilot);
        Assert.Empty(fixture.State.IndexRows());
    }

    [Theory]
    [InlineData(0ul, false)]
    [InlineData(2ul, false)]
    [InlineData(1ul, true)]
    public void Cas_compares_the_modify_index(ulong modifyIndex, bool applies)
    {
        using var fixture = new StateFixture();
        fixture.Apply(Request(trailing: 250));
        Assert.Equal(applies, fixture.Apply(Request(trailing: 7, modifyIndex, cas: true)));
        Assert.Equal(applies ? Configuration(7, create: 1, modify: 2) : Configuration(250, create: 1, modify: 1), fixture.State.Autopilot);
    }

    [Fact]
    public void Cas_fails_without_an_existing_config()
    {
        using var fixture = new StateFixture();
        Assert.Equal(false, fixture.Apply(Request(trailing: 7, modifyIndex: 0, cas: true)));
        Assert.Null(fixture.State.Autopilot);
    }

    [Fact]
    public void Configuration_survives_a_snapshot()
    {
        using var fixture = new StateFixture();
        var full = new AutopilotConfiguration
        {
            CleanupDeadServers = true,
            LastContactThresholdNs = 200_000_000,
            MaxTrailingLogs = 250,
            MinQuorum = 3,
            ServerStabilizationTimeNs = 10_000_000_000,
            RedundancyZoneTag = "zone",
            DisableUpgradeMigration = true,
            UpgradeVersionTag = "build",
        };
        fixture.Apply(new AutopilotRequest { Configuration = full });
        using var other = new StateFixture();
        other.Store.Restore(new MemoryStream(fixture.Snapshot()));
        Assert.Equal(full with { CreateIndex = 1, ModifyIndex = 1 }, other.State.Autopilot);
    }

    private static AutopilotRequest Request(ulong trailing, ulong modifyIndex = 0, bool cas = false) =>
        new() { Configuration = Configuration(trailing, create: 0, modifyIndex), Cas = cas };

    private static AutopilotConfiguration Configuration(ulong trailing, ulong create, ulong modify) =>
        new() { MaxTrailingLogs = trailing, CreateIndex = create, ModifyIndex = modify };
}
