using System.Diagnostics;
using System.Net;
using Consul.Fast.Storage.Records;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Follows the manual's rollback to the previous release.</summary>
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
    [InlineData(UpgradeTests.NewestRelease, UpgradeTests.NewestLevel, true)]
    [InlineData(UpgradeTests.NewestRelease, UpgradeTests.NewestLevel, false)]
    public async Task Rebuild_returns_to_the_previous_release(string release, int level, bool usesEarlierInit)
    {
        string earlier = EarlierVersion.GetProgram(release);
        await RunWithAsync(earlier, "init", $"-server=s1={_address}");
        Install("s1");
        await StartAsync(ProgramFile.FullPath, "kv", "put", "color", "blue");
        await RunAsync("operator", "raft", "raise-level", $"{StateFeature.SupportedLevel}");
        await RunAsync("init", "add", $"-client=c1={Loopback.PrivateAddress()}");
        await RetryAsync("peering", "generate-token", "-name=partner");
        await RunAsync("snapshot", "save", $"-level={level}", "rollback.snap");
        Dispose();

        // The first rebuild retains the server's agent.hcl, and the second creates one.
        string init = usesEarlierInit ? earlier : ProgramFile.FullPath;
        await RunWithAsync(init, "init", "rebuild", $"-server=s1={_address}", "rollback.snap");
        foreach (string host in (string[])["s1", "c1"]) await RunWithAsync(earlier, "validate", $"cluster/hosts/{host}");
        await RunWithAsync(init, "init", "rebuild", $"-server=s2={_address}", "rollback.snap");
        Directory.Delete(Installed, recursive: true);
        Install("s2");
        Assert.Equal("blue\n", await StartAsync(earlier, "kv", "get", "color"));
        await RunWithAsync(init, "init", "sync", "-restored");
        Assert.Contains("partner", await RetryAsync("peering", "list"), StringComparison.Ordinal);
        Assert.False(_output!.Contains("peerings are paused"));
    }

    private void Install(string host)
    {
        string source = Path.Combine(_folder, "cluster/hosts", host);
        foreach (string file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(Installed, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target, overwrite: true);
        }
    }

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
