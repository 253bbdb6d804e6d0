using System.Diagnostics;
using System.Net;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Follows the manual's rollback to a release that neither renews certificates nor expands the path of <c>restore</c>.</summary>
public sealed class RollbackTests : IDisposable
{
    private readonly string _folder = Leftovers.NewFolder("rollback");
    private readonly IPAddress _address = Loopback.PrivateAddress();
    private Process? _agent;
    private ProcessOutput? _output;

    /// <summary>Takes the place of <c>/etc/consul.d</c>.</summary>
    private string Installed => Path.Combine(_folder, "consul.d");

    public void Dispose()
    {
        _agent?.Kill();
        _agent?.WaitForExit();
        _agent?.Dispose();
        _agent = null;
    }

    [PeerTheory(EarlierVersion.Name)]
    [Trait("Suite", "Release")]
    [InlineData("f12deffd")]
    public async Task Earlier_release_runs_after_a_CA_rotation_and_after_a_rebuild(string release)
    {
        await RunAsync("init", $"-server=s1={_address}");
        Install("");
        Edit("bootstrap.hcl", static text => text.Replace("initial_state_level = ", "max_state_level = 2\ninitial_state_level = 2 # ", StringComparison.Ordinal));
        await StartAsync(ProgramFile.FullPath, "kv", "put", "color", "blue");
        await RunAsync("init", "rotate-ca");
        await RunAsync("snapshot", "save", "-level=2", "backup.snap");
        Dispose();

        File.Delete(Path.Combine(Installed, "bootstrap.hcl"));
        await RunAsync("init", "renew");
        Install("tls");
        RemoveNewerSettings();
        Assert.Equal("blue\n", await StartAsync(EarlierVersion.GetProgram(release), "kv", "get", "color"));
        Dispose();

        Directory.Delete(Installed, recursive: true);
        await RunAsync("init", "rebuild", $"-server=s1={_address}", "backup.snap");
        Install("");
        RemoveNewerSettings();
        Edit("bootstrap.hcl", text => text.Replace("${config_dir}", Installed, StringComparison.Ordinal));
        Assert.Equal("blue\n", await StartAsync(EarlierVersion.GetProgram(release), "kv", "get", "color"));
    }

    private void Install(string part)
    {
        string source = Path.Combine(_folder, "cluster/hosts/s1");
        foreach (string file in Directory.GetFiles(Path.Combine(source, part), "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(Installed, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target, overwrite: true);
        }
    }

    private void RemoveNewerSettings()
    {
        File.Delete(Path.Combine(Installed, "auto-renew.hcl"));
        Edit("agent.hcl", static text => text.Replace("restrict_escape_hatches", "# ", StringComparison.Ordinal));
        Edit("agent.hcl", static text => text.Replace("xds {", "# ", StringComparison.Ordinal));
    }

    private void Edit(string file, Func<string, string> change) =>
        File.WriteAllText(Path.Combine(Installed, file), change(File.ReadAllText(Path.Combine(Installed, file))));

    /// <summary>Starts the agent, and returns the output of a command once it succeeds.</summary>
    private async Task<string> StartAsync(string program, params string[] command)
    {
        _agent = Process.Start(
            new ProcessStartInfo(program, ["agent", $"-config-dir={Installed}"]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Leftovers.NoteProcess(_folder, _agent.Id);
        _output = new ProcessOutput(_agent);
        CommandResult? result = null;
        await Until.True(async () => (result = await TryRunAsync(command)).Exit == 0, () => $"{result}\n{_output.Text}");
        return result!.Out;
    }

    private async Task RunAsync(params string[] words)
    {
        CommandResult result = await TryRunAsync(words);
        Assert.True(result.Exit == 0, $"{string.Join(' ', words)}: {result}\n{_output?.Text}");
    }

    private Task<CommandResult> TryRunAsync(string[] words) => CommandResult.Create(
        words,
        new()
        {
            ["CONSUL_HTTP_ADDR"] = $"https://{_address}:8501",
            ["CONSUL_CACERT"] = Path.Combine(_folder, "cluster/admin/consul-agent-ca.pem"),
            ["CONSUL_HTTP_TOKEN_FILE"] = Path.Combine(_folder, "cluster/admin/management.token"),
        },
        _folder, 3 * Until.Deadline);
}
