using System.Diagnostics;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Tests.Agent;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class ScriptCheckTests : IDisposable
{
    private readonly CheckHarness _harness = new(outputMaxSize: 64);

    public void Dispose() => _harness.Dispose();

    [Theory]
    [InlineData(0, "passing")]
    [InlineData(1, "warning")]
    [InlineData(2, "critical")]
    [InlineData(255, "critical")]
    public async Task Exit_code_decides(int code, string status) =>
        Assert.Equal(new CheckResult("c", status, "out\nerr\n"), await RunAsync($"echo out; echo err >&2; exit {code}"));

    [Fact]
    public async Task Death_by_signal_is_critical() => Assert.Equal("critical", (await RunAsync("kill -9 $$")).Status);

    [Fact]
    public async Task Long_output_keeps_its_tail()
    {
        CheckResult result = await RunAsync("i=0; while [ $i -lt 100 ]; do echo -n 0123456789; i=$((i+1)); done");
        Assert.Equal("Captured 64 of 1000 bytes\n...\n6789" + string.Concat(Enumerable.Repeat("0123456789", 6)), result.Output);
    }

    [Theory]
    [InlineData("no-such-command-here", "exec: \"no-such-command-here\": executable file not found in $PATH")]
    [InlineData("/no/such/file", "fork/exec /no/such/file: no such file or directory")]
    [InlineData("/etc/passwd", "fork/exec /etc/passwd: permission denied")]
    [InlineData("", "exec: no command")]
    [InlineData("/bin/echo\0x", "fork/exec /bin/echo\0x: invalid argument")]
    public async Task Command_that_cannot_start_is_critical(string file, string output) =>
        Assert.Equal(new CheckResult("c", "critical", output), await _harness.RunOnceAsync(Create(TimeSpan.FromSeconds(10), file)));

    [Fact]
    public async Task Timeout_kills_the_whole_process_group()
    {
        string mark = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString());
        string script = $"sleep 300 & echo $! > {mark}; echo started; sleep 300";
        CheckResult result = await _harness.RunOnceAsync(Create(TimeSpan.FromMilliseconds(300), "/bin/sh", "-c", script));
        Assert.Equal(new CheckResult("c", "critical", "Timed out (300ms) running check\n\nstarted\n"), result);
        int grandchild = int.Parse(await File.ReadAllTextAsync(mark));
        await Until.True(() => !IsRunning(grandchild), "the grandchild ends");
        File.Delete(mark);
    }

    [Fact]
    public async Task Stopping_a_check_kills_its_process_group_immediately()
    {
        string mark = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString());
        string script = $"sleep 300 & echo $! $$ > {mark}.new; mv {mark}.new {mark}; wait";
        ScriptCheck check = Create(TimeSpan.FromMinutes(5), "/bin/sh", "-c", script);
        check.Start();
        await Until.True(() => File.Exists(mark), "the script runs");
        int[] running = [.. (await File.ReadAllTextAsync(mark)).Split(' ').Select(int.Parse)];
        Assert.All(running, static pid => Assert.True(IsRunning(pid)));
        check.Stop();
        await Until.True(() => !running.Any(IsRunning), "the script and its child end");
        File.Delete(mark);
        Assert.Empty(_harness.Results);
    }

    [Fact]
    public async Task Concurrent_scripts_are_limited()
    {
        using var harness = new CheckHarness(scripts: new ScriptLauncher(runningMax: 2));
        string folder = Directory.CreateTempSubdirectory().FullName;
        // Each script counts the scripts running concurrently. It would time out if the wait for a slot counted towards its timeout.
        string script = $"touch {folder}/$$; ls {folder} | wc -l; sleep 0.3; rm {folder}/$$";
        ScriptCheck[] checks =
            [.. Enumerable.Range(0, 8).Select(i => Create(harness, $"{i}", TimeSpan.FromMilliseconds(900), "/bin/sh", "-c", script))];
        foreach (ScriptCheck check in checks) check.Start();
        await Until.True(
            () => harness.Results.DistinctBy(static result => result.CheckId).Count() == checks.Length, "all have run");
        foreach (ScriptCheck check in checks) check.Stop();
        Assert.All(harness.Results, static result => Assert.Contains(result.Output, (string[])["1\n", "2\n"]));
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Environment_and_arguments_reach_the_command()
    {
        CheckResult result = await _harness.RunOnceAsync(Create(
            TimeSpan.FromSeconds(10), "/bin/sh", "-c", "echo \"$1 ${PATH:+has-path}\"; cat", "sh", "a b"));
        Assert.Equal(new CheckResult("c", "passing", "a b has-path\n"), result);
    }

    [Fact]
    public async Task Concurrent_scripts_do_not_each_hold_a_thread()
    {
        int before = ThreadPool.ThreadCount;
        ScriptCheck[] checks = [.. Enumerable.Range(0, 60).Select(_ => Create(TimeSpan.FromSeconds(20), "/bin/sleep", "1"))];
        foreach (ScriptCheck check in checks) check.Start();
        int most = 0;
        await Until.True(
            () =>
            {
                most = Math.Max(most, ThreadPool.ThreadCount);
                return _harness.Results.Count >= checks.Length;
            },
            "all have run");
        foreach (ScriptCheck check in checks) check.Stop();
        Assert.InRange(most, 0, before + 25);
        Assert.All(_harness.Results, static result => Assert.Equal("passing", result.Status));
    }

    private Task<CheckResult> RunAsync(string script) => _harness.RunOnceAsync(Create(TimeSpan.FromSeconds(10), "/bin/sh", "-c", script));

    private ScriptCheck Create(TimeSpan timeout, params string[] args) => Create(_harness, "c", timeout, args);

    private static ScriptCheck Create(CheckHarness harness, string id, TimeSpan timeout, params string[] args) =>
        new(harness.Environment, new CheckType
        {
            CheckId = id,
            ScriptArgs = args,
            IntervalNs = 20 * GoDuration.Millisecond,
            TimeoutNs = GoDuration.ToNanoseconds(timeout),
        });

    private static bool IsRunning(int pid)
    {
        try
        {
            using Process process = Process.GetProcessById(pid);
            // A killed orphan may remain a zombie until its new parent reaps it.
            return !File.ReadAllText($"/proc/{pid}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (Exception fault) when (fault is ArgumentException or IOException)
        {
            return false;
        }
    }
}
