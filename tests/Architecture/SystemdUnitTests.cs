namespace Consul.Fast.Architecture.Tests;

/// <summary>The packaged service has a sandbox that hides no directory, and that the example drop-in turns off completely.</summary>
public sealed class SystemdUnitTests
{
    private static readonly string[] s_unit = ReadSettings("packaging/root/usr/lib/systemd/system/consul-fast.service");

    [Fact]
    public void Sandbox_is_enabled_and_hides_no_directory()
    {
        Assert.Contains("NoNewPrivileges=yes", s_unit);
        Assert.Contains("ProtectSystem=full", s_unit);
        // With one of these, an upgraded agent could start on an empty data directory.
        Assert.Empty(s_unit.Select(GetName).Intersect(["PrivateTmp", "ProtectHome", "DynamicUser", "TemporaryFileSystem"]));
    }

    /// <summary>Root reads the file, so it must be outside <c>/etc/consul.d</c>, which the service's user may own.</summary>
    [Fact]
    public void Environment_file_is_optional() => Assert.Contains("EnvironmentFile=-/etc/default/consul-fast", s_unit);

    [Fact]
    public void Drop_in_resets_every_sandbox_setting()
    {
        string[] dropIn = ReadSettings("packaging/root/usr/share/consul-fast/examples/no-sandbox.conf");
        IEnumerable<string> sandbox = s_unit.SkipWhile(static line => line != "NoNewPrivileges=yes").TakeWhile(static line => line != "[Install]");
        Assert.Equal(sandbox.Select(GetName).Distinct(), dropIn.Skip(1).Select(GetName));
        Assert.All(dropIn.Skip(1), static line => Assert.Matches("=(no|~|)$", line));
    }

    private static string GetName(string setting) => setting.Split('=')[0];

    private static string[] ReadSettings(string path) =>
        [.. Repository.Read(path).Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#')];
}
