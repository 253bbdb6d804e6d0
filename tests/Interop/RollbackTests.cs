using System.Diagnostics;
using System.Net;
using Consul.Fast.Storage.Records;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Follows the manual's rollbacks to earlier releases.</summary>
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

    /// <param name="usesEarlierInit">
    /// Whether the earlier release runs <c>init rebuild</c>, as the manual says. The other case fails if that command writes a new setting.
    /// </param>
    [PeerTheory(EarlierVersion.Name)]
    [InlineData(UpgradeTests.NewestRelease, UpgradeTests.NewestLevel, true, true)]
    [InlineData(UpgradeTests.NewestRelease, UpgradeTests.NewestLevel, false, true)]
    public async Task Rebuild_returns_to_the_previous_release(string release, int level, bool usesEarlierInit, bool hasPeering)
    {
        string earlier = EarlierVersion.GetProgram(release);
        await RunWithAsync(earlier, "init", $"-server=s1={_address}");
        Install("");
        await StartAsync(ProgramFile.FullPath, "kv", "put", "color", "blue");
        await RunAsync("operator", "raft", "raise-level", $"{StateFeature.SupportedLevel}");
        await RunAsync("init", "add", $"-client=c1={Loopback.PrivateAddress()}");
        if (hasPeering) await RetryAsync("peering", "generate-token", "-name=partner");
        await RunAsync("snapshot", "save", $"-level={level}", "rollback.snap");
        Dispose();

        // The first rebuild retains the server's agent.hcl, and the second creates one.
        string init = usesEarlierInit ? earlier : ProgramFile.FullPath;
        await RunWithAsync(init, "init", "rebuild", $"-server=s1={_address}", "rollback.snap");
        foreach (string host in (string[])["s1", "c1"]) await RunWithAsync(earlier, "validate", $"cluster/hosts/{host}");
        await RunWithAsync(init, "init", "rebuild", $"-server=s2={_address}", "rollback.snap");
        Directory.Delete(Installed, recursive: true);
        Install("", "s2");
        Assert.Equal("blue\n", await StartAsync(earlier, "kv", "get", "color"));
        await RunWithAsync(init, "init", "sync", "-restored");
        if (!hasPeering) return;
        Assert.Contains("partner", await RetryAsync("peering", "list"), StringComparison.Ordinal);
        Assert.False(_output!.Contains("peerings are paused"));
    }

    [PeerTheory(EarlierVersion.Name)]
    [Trait("Suite", "Release")]
    [InlineData("318918bd", 3, true, true)]
    [InlineData("318918bd", 3, false, false)]
    [InlineData("c8cdda15", 4, true, true)]
    [InlineData("c8cdda15", 4, false, true)]
    [InlineData("76ed4ae1", 5, true, true)]
    [InlineData("76ed4ae1", 5, false, true)]
    public Task Rebuild_returns_to_an_older_release(string release, int level, bool usesEarlierInit, bool hasPeering) =>
        Rebuild_returns_to_the_previous_release(release, level, usesEarlierInit, hasPeering);

    /// <summary>This release neither renews certificates nor expands the path of <c>restore</c>.</summary>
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

    private void Install(string part, string host = "s1")
    {
        string source = Path.Combine(_folder, "cluster/hosts", host);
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
    private Task<string> StartAsync(string program, params string[] command)
    {
        _agent = Process.Start(
            new ProcessStartInfo(program, ["agent", $"-config-dir={Installed}"]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Leftovers.NoteProcess(_folder, _agent.Id);
        _output = new ProcessOutput(_agent);
        return RetryAsync(command);
    }

    private async Task<string> RetryAsync(params string[] command)
    {
        CommandResult? result = null;
        await Until.True(
            async () => (result = await TryRunAsync(command)).Exit == 0, () => $"{result}\n{_output?.Text}", 3 * Until.Deadline);
        return result!.Out;
    }

    private Task RunAsync(params string[] words) => RunWithAsync(ProgramFile.FullPath, words);

    private async Task RunWithAsync(string program, params string[] words)
    {
        CommandResult result = await TryRunAsync(words, program);
        Assert.True(result.Exit == 0, $"{string.Join(' ', words)}: {result}\n{_output?.Text}");
    }

    private Task<CommandResult> TryRunAsync(string[] words, string? program = null) => CommandResult.Create(
        words,
        new()
        {
            ["CONSUL_HTTP_ADDR"] = $"https://{_address}:8501",
            ["CONSUL_CACERT"] = Path.Combine(_folder, "cluster/admin/consul-agent-ca.pem"),
            ["CONSUL_HTTP_TOKEN_FILE"] = Path.Combine(_folder, "cluster/admin/management.token"),
        },
        _folder, 3 * Until.Deadline, program);
}
