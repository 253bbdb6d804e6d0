using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Origins;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Tests.Cli;
using static Consul.Fast.Daemon.Tests.Config.ConfigText;

namespace Consul.Fast.Daemon.Tests.Config;

public sealed class PresetTests
{
    private const string Flag = "-preset=recommended";
    private const string Common = "api_version=1.21 telemetry.disable_hostname=true telemetry.prometheus_retention_time=60s";
    private const string OfServers = $"{Common} performance.raft_multiplier=1 ui_config.enabled=true";
    private const string Snapshots = "snapshot_schedule.interval=1h snapshot_schedule.path=/srv/data/backups snapshot_schedule.retain=24";

    /// <summary>Released values must never change.</summary>
    [Theory]
    [InlineData("-server", $"{OfServers} {Snapshots}")]
    [InlineData("-server -read-replica", OfServers)]
    [InlineData("-dev", OfServers)]
    [InlineData("-server=false", $"{Common} dns_config.stale_if_error=24h")]
    public void Preset_equals_its_values_and_is_named_as_their_source(string role, string values)
    {
        string[] flags = role.Split(' '), expected = values.Split(' ');

        LoadedConfig loaded = Load([Flag, .. flags]);

        Assert.Equal(Dump(Load([.. flags, .. expected.Select(static value => $"-set={value}")]).Config), Dump(loaded.Config));
        Assert.Equal(
            expected.Order(StringComparer.Ordinal),
            from setting in SettingOrigins.Trace(loaded)
            where setting.Value.Origin == "preset recommended"
            select $"{setting.Key}={GoValueText.Format(setting.Value.Redacted)}");
    }

    [Theory]
    [InlineData("s1")]
    [InlineData("c1")]
    public async Task Preset_adds_nothing_to_the_files_of_init(string host)
    {
        string folder = Directory.CreateTempSubdirectory("consul-fast-preset-").FullName, root = Path.Combine(folder, "cluster");
        try
        {
            Assert.Equal(0, (await CliRun.Create("init", $"-dir={root}", "-server=s1=10.0.0.1", "-client=c1=10.0.0.2")).Exit);

            IReadOnlyList<EffectiveSetting> settings = SettingOrigins.Trace(new ConfigSetup().Load(Flag, $"-config-dir={root}/hosts/{host}"));

            Assert.DoesNotContain(settings, static setting => setting.Value.Origin == "preset recommended");
            Assert.Contains(settings, static setting => setting.Overridden.Count > 0);
            Assert.All(settings, static setting => Assert.All(setting.Overridden, other => Assert.True(other.HasSameValue(setting.Value))));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Theory]
    [InlineData("api_version = \"1.10\"", "api_version")]
    [InlineData("performance { raft_multiplier = 5 }", "performance.raft_multiplier")]
    [InlineData("snapshot_schedule { retain = 0 }", "snapshot_schedule.retain")]
    [InlineData("telemetry { disable_hostname = false }", "telemetry.disable_hostname")]
    [InlineData("ui = false", "ui_config.enabled")]
    public void Explicit_setting_overrides_a_preset_from_a_later_source(string hcl, string key)
    {
        var setup = new ConfigSetup { Variables = { ["CONSUL_FAST_HCL"] = hcl } };
        string[] values = [.. $"{OfServers} {Snapshots}".Split(' ').Where(value => !value.StartsWith(key, StringComparison.Ordinal))];

        LoadedConfig loaded = setup.Load("-server", "-data-dir=/srv/data", Flag);

        Assert.Equal(
            Dump(setup.Load(["-server", "-data-dir=/srv/data", .. values.Select(static value => $"-set={value}")]).Config), Dump(loaded.Config));
        Assert.Equal("preset recommended", Assert.Single(SettingOrigins.Trace(loaded).Single(each => each.Key == key).Overridden).Origin);
    }

    [Theory]
    [InlineData("-ui-dir=/srv/ui")]
    [InlineData("-set=ui_dir=/srv/ui")]
    public void Directory_replaces_the_web_UI(string flag) => Assert.False(Load(Flag, "-server", flag).Config.Ui.Enabled);

    [Fact]
    public void Interval_of_zero_disables_the_snapshots() =>
        Assert.Empty(Load(Flag, "-server", "-set=snapshot_schedule.interval=0s").Config.SnapshotSchedule.Path);

    [Fact]
    public void Snapshots_follow_the_data_directory_only_at_a_restart()
    {
        AgentConfig reloaded = ConfigReload.Apply(Load(Flag, "-server"), Load(Flag, "-server", "-set=data_dir=/srv/other"));

        Assert.Equal(("/srv/data/backups", "data_dir"), (reloaded.SnapshotSchedule.Path, Assert.Single(reloaded.WaitForRestart)));
    }

    [Theory]
    [InlineData("-server -set=cert_file=c -set=key_file=k")]
    [InlineData("-set=tls.https.cert_file=c -set=tls.https.key_file=k")]
    [InlineData("-set=auto_encrypt.tls=true")]
    public void Agent_does_not_start_if_the_preset_removes_TLS_from_the_gRPC_port(string certificate)
    {
        string[] flags = ["-https-port=8501", "-grpc-port=8502", .. certificate.Split(' ')];

        Assert.Contains("ports.grpc_tls", Load([Flag, .. flags]).Config.StartError, StringComparison.Ordinal);
        Assert.True(Load(flags).Config is { EncryptsGrpcPort: true, StartError: null });
    }

    [Theory]
    [InlineData("-api-version=1.10", true)]
    [InlineData("-api-version=1.21", false)]
    [InlineData("-grpc-tls-port=8503", false)]
    [InlineData("-grpc-tls-port=-1", false)]
    [InlineData("-set=ports.grpc=-1", false)]
    [InlineData("-set=ports.https=-1", false)]
    public void Agent_starts_if_the_preset_does_not_change_the_gRPC_port(string flag, bool isEncrypted)
    {
        AgentConfig config = Load(Flag, "-server", "-https-port=8501", "-grpc-port=8502", "-set=cert_file=c", "-set=key_file=k", flag).Config;

        Assert.Equal((null, isEncrypted), (config.StartError, config.EncryptsGrpcPort));
    }

    [Fact]
    public void Unknown_preset_is_rejected() =>
        Assert.Equal("preset must be \"recommended\", not \"production\"", ConfigSetup.AssertRejected("preset = \"production\""));

    private static LoadedConfig Load(params string[] flags) => new ConfigSetup().Load(["-data-dir=/srv/data", .. flags]);
}
