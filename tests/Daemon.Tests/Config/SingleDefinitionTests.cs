using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Tests.Config.ConfigText;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Checks that a key's row in the key table is the only definition of its default.</summary>
public sealed partial class SingleDefinitionTests
{
    /// <summary>Keys that <c>/v1/agent/self</c> reports as zero or empty when they are unset. Their consumers apply the default.</summary>
    private static readonly string[] s_zeroWhenUnset =
        ["acl.role_ttl", "connect.ca_provider", "http_config.max_header_bytes", "log_rotate_duration", "reconnect_timeout", "reconnect_timeout_wan"];

    private static IEnumerable<ConfigKey> KeysWithDefault => KeyTable.All().Where(static key => key.GetDefault(devMode: true, server: true) is not null);

    [Fact]
    public void Defaults_have_the_type_of_their_key() => Assert.All(KeysWithDefault, static key =>
    {
        Assert.NotNull(key.Default);
        Assert.All(new[] { key.Default, key.DevDefault, key.ServerDefault }.OfType<object>(), value => Assert.True(key.Type switch
        {
            KeyType.String => value is string,
            KeyType.Duration => value is string text && GoDuration.TryParse(text, out _, out _),
            KeyType.Bool => value is bool,
            KeyType.Int or KeyType.UInt => value is int,
            KeyType.Float => value is double,
            _ => false,
        }));
    });

    /// <summary>Fails if a binding substitutes a default of its own.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Setting_a_key_to_its_default_changes_nothing(bool devMode, bool server)
    {
        // The schedule's other keys are rejected without a path. A configured hold timeout also limits the default reads.
        string[] flags =
        [
            $"-dev={devMode}", $"-server={server}", "-data-dir=/tmp/consul-fast-none", "-hcl=snapshot_schedule { path = \"p\" }",
            "-hcl=performance { rpc_hold_timeout = \"7s\" }",
        ];
        string unset = Load(flags);
        Assert.All(KeysWithDefault.Where(static key => key.Path != "server" && !s_zeroWhenUnset.Contains(key.Path)), key =>
        {
            // A configuration file cannot express infinity.
            if (key.GetDefault(devMode, server) is not (double.PositiveInfinity or null) and var value)
                Assert.Equal(unset, Load([.. flags, $"-hcl={Wrap(key.Path, JsonSerializer.Serialize(value))}"]));
        });

        static string Load(string[] flags) => Dump(WithoutLoopbackLimit(new ConfigSetup().Load(flags).Config) with { WithoutEffect = [] });
    }

    /// <summary>That limit is derived from the host's open file limit, unless <c>limits.http_max_conns_per_client</c> is set.</summary>
    private static AgentConfig WithoutLoopbackLimit(AgentConfig config) =>
        config with { Limits = config.Limits with { HttpMaxConnectionsPerLoopbackClient = 0 } };

    /// <summary>Fails if a property lacks its initializer, or reads the default of another key.</summary>
    [Fact]
    public void New_sections_equal_the_sections_of_an_unconfigured_client()
    {
        AgentConfig loaded = new ConfigSetup().Load("-data-dir=/tmp/consul-fast-none", "-advertise=127.0.0.1").Config;
        AgentConfig withoutDerivedValues = WithoutLoopbackLimit(loaded) with
        {
            Node = loaded.Node with { Name = "", DataDir = "" },
            Addresses = loaded.Addresses with { Tagged = SortedMap<string>.Empty },
        };
        Assert.Equal(Dump(withoutDerivedValues), Dump(new AgentConfig { AutoConfig = new() { Method = loaded.AutoConfig.Method } }));
    }

    [Fact]
    public void No_section_initializes_a_property_with_a_literal()
    {
        string[] files = Directory.GetFiles(Path.Combine(Checkout.Root(), "src", "Daemon", "Config", "Runtime"));
        Assert.NotEmpty(files);
        Assert.DoesNotContain(files.SelectMany(File.ReadLines), LiteralInitializer().IsMatch);
    }

    [Theory]
    [InlineData("-1", true)]
    [InlineData("true", true)]
    [InlineData("\"dc1\"", true)]
    [InlineData("TimeSpan.FromSeconds(10)", true)]
    [InlineData("\"\"", false)]
    [InlineData("KeyDefaults.Int(\"ports.dns\")", false)]
    public void Literal_initializers_are_recognized(string initializer, bool expected) =>
        Assert.Equal(expected, LiteralInitializer().IsMatch($"public T Value {{ get; init; }} = {initializer};"));

    /// <summary>The gossip library cannot reference the key table, so it has its own copy of this default.</summary>
    [Theory]
    [InlineData("reconnect_timeout")]
    [InlineData("reconnect_timeout_wan")]
    public void Gossip_applies_the_default_reconnect_timeout(string path) => Assert.Equal(KeyDefaults.Duration(path), SerfOptions.Consul.ReconnectTimeout);

    /// <summary>A recorded default is a value, optionally followed by a remark such as <c>(3 in dev)</c> or <c>(30s effective)</c>.</summary>
    [Fact]
    public void Defaults_match_the_recorded_defaults()
    {
        Dictionary<string, ConfigKey> keys = KeysWithDefault.ToDictionary(static key => key.Path);
        string[][] rows = [.. Rows("config.tsv").Where(row => keys.ContainsKey(row[1]))];
        Assert.NotEmpty(rows);
        Assert.All(rows, row =>
        {
            ConfigKey key = keys[row[1]];
            GroupCollection recorded = RecordedDefault().Match(row[3]).Groups;
            // DefaultsTests covers the defaults that depend on the role, which are recorded as prose.
            if (key.ServerDefault is not null) return;
            string expected = recorded["effective"].Success ? recorded["effective"].Value : recorded["value"].Value;
            Assert.Equal(Parse(key.Type, expected), Parse(key.Type, key.Default));
            if (recorded["dev"].Success) Assert.Equal(Parse(key.Type, recorded["dev"].Value), Parse(key.Type, key.DevDefault));
        });

        static object? Parse(KeyType type, object? value) => (type, value) switch
        {
            (KeyType.Duration, string text) when GoDuration.TryParse(text, out long nanoseconds, out _) => nanoseconds,
            (KeyType.Bool, string text) => bool.Parse(text),
            (KeyType.Float, "unlimited") => double.PositiveInfinity,
            (KeyType.Int, "1 MiB") => 1024.0 * 1024,
            (KeyType.Int or KeyType.UInt or KeyType.Float, _) => Convert.ToDouble(value, CultureInfo.InvariantCulture),
            _ => value,
        };
    }

    [GeneratedRegex("""init; \} = (-?\d|true|"[^"]|TimeSpan\.|double\.)""")]
    private static partial Regex LiteralInitializer();

    [GeneratedRegex(@"^(?<value>\S+)( \((?<dev>\S+) in dev\)| \((?<effective>.+) effective\))?")]
    private static partial Regex RecordedDefault();
}
