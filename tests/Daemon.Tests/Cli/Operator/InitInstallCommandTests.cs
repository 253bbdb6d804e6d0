using System.Diagnostics;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Runs the command that <c>init</c> prints, with another directory in place of <c>/etc/consul.d</c>.</summary>
public sealed class InitInstallCommandTests : IDisposable
{
    private const string ConsulFile = "data_dir = \"/opt/consul\"";

    /// <summary>The variables describe the host's services. Commands that would change the host only print their arguments.</summary>
    private const string Mocks = """
        mocks='
            chown() { echo chown "$2"; }
            systemctl() {
                case $* in
                    "is-enabled consul-fast") echo "$STATE" ;;
                    "cat consul-fast") printf "User=%s\n" consul-fast $DROP_IN_USER ;;
                    "cat consul") echo "$CONSUL_UNIT" ;;
                    *) echo "$1" ;;
                esac
            }
        '
        sudo() { "$1" "$2" "$mocks$3" "$4" "$5"; }

        """;

    private readonly string _root = Directory.CreateTempSubdirectory("consul-fast-init-").FullName;

    private string Installed => Path.Combine(_root, "installed");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(ConsulFile, "STATE=disabled")]
    [InlineData(ConsulFile, "STATE=disabled DROP_IN_USER=consul")]
    [InlineData("", "CONSUL_UNIT='ExecStart=/usr/bin/consul agent -config-dir /etc/consul.d/'")]
    public async Task Host_with_consul_is_not_changed(string content, string variables)
    {
        (int exit, string output) = await InstallAsync("agent.hcl", content, variables);

        Assert.Equal(1, exit);
        Assert.StartsWith("Another agent, such as Consul", output, StringComparison.Ordinal);
        Assert.Equal(content, File.ReadAllText(Assert.Single(Directory.GetFileSystemEntries(Installed))));
    }

    [Theory]
    [InlineData("web.hcl", "service { name = \"web\" }", "STATE=disabled", "consul-fast")]
    [InlineData("agent.hcl", null, "STATE=disabled", "consul-fast")]
    [InlineData("consul.hcl", ConsulFile, "STATE=enabled DROP_IN_USER=consul", "consul")]
    public async Task Other_host_gets_the_files_for_the_user_of_its_service(string file, string? content, string variables, string user)
    {
        Assert.Equal((0, $"chown {user}:\nenable\n"), await InstallAsync(file, content, variables));
        Assert.True(File.Exists(Path.Combine(Installed, "tls/agent.pem")));
    }

    /// <param name="content">The content of the host's existing file; null for that of <c>init</c>.</param>
    private async Task<(int Exit, string Output)> InstallAsync(string file, string? content, string variables)
    {
        string hosts = Path.Combine(_root, "cluster/hosts");
        CliRun init = await CliRun.Create(["init", $"-dir={_root}/cluster", "-server", "s1=10.0.0.1"]);
        string command = init.Out[init.Out.IndexOf("sudo ", StringComparison.Ordinal)..].Split("\n\n")[0]
            .Replace("/etc/consul.d", Installed, StringComparison.Ordinal);
        Directory.CreateDirectory(Installed);
        await File.WriteAllTextAsync(Path.Combine(Installed, file), content ?? await File.ReadAllTextAsync($"{hosts}/s1/{file}"));
        var start = new ProcessStartInfo("/bin/sh", ["-c", $"export {variables}\n{Mocks}{command} 2>&1"])
        {
            RedirectStandardOutput = true,
            WorkingDirectory = hosts,
        };
        using Process shell = Process.Start(start)!;
        string output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        return (shell.ExitCode, output);
    }
}
