using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Cli.Systemd;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>The files of <c>systemd install</c>. The guide tests and <c>.ci/systemd</c> run the service.</summary>
[UnsupportedOSPlatform("windows")]
public sealed partial class SystemdInstallTests : IDisposable
{
    private const string Unit = "/etc/systemd/system/consul-fast.service";
    private const string PackagedUnit = "/usr/lib/systemd/system/consul-fast.service";

    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-systemd-").FullName;

    public SystemdInstallTests() => File.WriteAllText(Binary, "first");

    private string Binary => $"{_folder}/download";

    private string Root => $"{_folder}/root";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("/usr/local")]
    [InlineData("/opt/consul", "-prefix=/opt/consul/")]
    public async Task Unit_is_that_of_the_package_and_every_file_that_it_names_exists(string prefix, params string[] flags)
    {
        Assert.Equal(0, (await InstallAsync(flags)).Exit);

        string unit = File.ReadAllText(Root + Unit).Split('\n', 2)[1];
        string packaged = File.ReadAllText(Path.Join(Checkout.Root(), "packaging/root", PackagedUnit));
        Assert.Equal(PackagePath().Replace(packaged, prefix + "$1"), unit);
        Assert.All(PackagePath().Matches(packaged), path => Assert.True(File.Exists(Root + prefix + path.Groups[1].Value), path.Value));
        Assert.Equal("644", GetMode(Unit));
        Assert.All(
            ["bin", "bin/consul-fast", "lib/consul-fast/reload", "lib/consul-fast/prepare-host"],
            (string path) => Assert.Equal("755", GetMode($"{prefix}/{path}")));
    }

    [Fact]
    public async Task Second_run_replaces_the_binary_without_changing_the_open_one()
    {
        string installed = $"{Root}/usr/local/bin/consul-fast";
        await InstallAsync();
        using var running = new StreamReader(installed);
        File.WriteAllText(Binary, "second");

        Assert.Equal(0, (await InstallAsync()).Exit);

        Assert.Equal(("first", "second"), (await running.ReadToEndAsync(), File.ReadAllText(installed)));
    }

    [Fact]
    public async Task Build_of_several_files_needs_a_link_which_is_retained()
    {
        File.WriteAllText($"{_folder}/consul-fast.dll", "");
        Assert.Contains("consists of several files", (await InstallAsync()).Error, StringComparison.Ordinal);
        string link = $"{Directory.CreateDirectory($"{Root}/usr/local/bin").FullName}/consul-fast";
        File.CreateSymbolicLink(link, Binary);

        Assert.Equal(0, (await InstallAsync()).Exit);

        Assert.Equal(Binary, new FileInfo(link).LinkTarget);
    }

    [Theory]
    [InlineData(Unit, "this command did not write it")]
    [InlineData(PackagedUnit, "A package has installed")]
    [InlineData("/usr/local", "choose another directory with -prefix")]
    public async Task File_in_the_way_stays_and_nothing_is_written(string path, string error)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Root + path)!);
        File.WriteAllText(Root + path, "[Service]");

        CliRun run = await InstallAsync();

        Assert.Equal(1, run.Exit);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.Equal("[Service]", File.ReadAllText(Assert.Single(Directory.GetFiles(Root, "*", SearchOption.AllDirectories))));
    }

    [Theory]
    [InlineData("-prefix=opt")]
    [InlineData("-prefix=/")]
    [InlineData("-prefix=/../x")]
    [InlineData("-prefix=/opt/a b")]
    [InlineData("-prefix=/opt/%n")]
    public async Task Prefix_that_a_unit_cannot_contain_is_rejected(string flag) =>
        Assert.StartsWith("-prefix must be", (await InstallAsync(flag)).Error, StringComparison.Ordinal);

    [GeneratedRegex(@"/usr(/\w+/consul-fast[\w/.-]*\w|/bin/consul-fast)")]
    private static partial Regex PackagePath();

    private Task<CliRun> InstallAsync(params string[] flags) =>
        CliRun.Create(["systemd", "install", $"-root={Root}", .. flags], [], commands: [new SystemdInstallCommand(Binary)]);

    private string GetMode(string path) => Convert.ToString((int)File.GetUnixFileMode(Root + path), 8);
}
