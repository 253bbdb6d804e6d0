using System.Diagnostics;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class ScriptCheckTests : IDisposable
{
    private readonly CheckHarness _harness = new(outputMaxSize: 64);

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task Command_is_killed_although_its_cancellation_disposes_it_first()
    {
        using var stop = new CancellationTokenSource();
        ChildProcess child = ChildProcess.Start(new ScriptCommand(["sleep", "60"]), out _)!;
        child.EndWith(Assert.Fail, stop.Token);
        // The latest registration runs first.
        stop.Token.Register(child.Dispose);

        await stop.CancelAsync();

        Assert.NotEqual(0, (await child.EndAsync().WaitAsync(Until.Deadline)).Code);
    }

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
    [InlineData("/no/such/file -p secret", "fork/exec /no/such/file hidden hidden: no such file or directory")]
    [InlineData("/etc/passwd", "fork/exec /etc/passwd: permission denied")]
    [InlineData("", "exec: no command")]
    [InlineData("/bin/echo\0x", "fork/exec /bin/echo\0x: invalid argument")]
    public async Task Command_that_cannot_start_is_critical(string file, string output) =>
        Assert.Equal(new CheckResult("c", "critical", output), await _harness.RunOnceAsync(Create(Until.Deadline, file)));

    [Fact]
    public async Task Timeout_kills_the_whole_process_group()
    {
        string mark = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString());
        // The output exceeds the pipe's capacity, so the check has captured a part of it before the mark exists.
        string script = $"printf '%02000000d' 0; sleep 300 & echo $! > {mark}.new; mv {mark}.new {mark}; sleep 300";
        var time = new FakeTimeProvider();
        using var harness = new CheckHarness(time);
        Task<CheckResult> running = harness.RunOnceAsync(Create(harness, "c", TimeSpan.FromHours(1), "/bin/sh", "-c", script));
        await time.AdvanceUntil(TimeSpan.FromMilliseconds(100), () => File.Exists(mark));
        time.Advance(TimeSpan.FromMinutes(61));
        CheckResult result = await running;
        Assert.Equal("critical", result.Status);
        Assert.StartsWith("Timed out (1h0m0s) running check\n\n", result.Output, StringComparison.Ordinal);
        Assert.EndsWith("000", result.Output, StringComparison.Ordinal);
        int grandchild = int.Parse(File.ReadAllText(mark));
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
        var time = new FakeTimeProvider();
        using var harness = new CheckHarness(time, scripts: new ScriptLauncher(runningMax: 2));
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        DirectoryInfo running = folder.CreateSubdirectory("running"), held = folder.CreateSubdirectory("held");
        // Each script counts the scripts running concurrently, then runs until its file in "held" is deleted.
        string script = $"touch {running}/$$; ls {running} | wc -l; touch {held}/$$; "
            + $"while [ -e {held}/$$ ]; do sleep 0.02; done; rm {running}/$$";
        ScriptCheck[] checks =
            [.. Enumerable.Range(0, 8).Select(i => Create(harness, $"{i}", TimeSpan.FromMilliseconds(900), "/bin/sh", "-c", script))];
        try
        {
            foreach (ScriptCheck check in checks) check.Start();
            time.Advance(TimeSpan.FromMilliseconds(100));
            for (int finished = 2; finished <= checks.Length; finished += 2)
            {
                await Until.True(() => held.GetFiles().Length == 2, "two scripts to run");
                // Later scripts would time out if the wait for a slot counted towards their timeout.
                time.Advance(TimeSpan.FromMilliseconds(600));
                foreach (FileInfo file in held.GetFiles()) file.Delete();
                await Until.True(() => harness.Results.Count == finished, $"{finished} results");
                foreach (CheckResult result in harness.Results) checks[int.Parse(result.CheckId)].Stop();
            }
        }
        finally
        {
            foreach (ScriptCheck check in checks) check.Stop();
        }

        Assert.All(harness.Results, static result => Assert.Contains(result.Output, (string[])["1\n", "2\n"]));
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Environment_and_arguments_reach_the_command()
    {
        CheckResult result = await _harness.RunOnceAsync(Create(
            Until.Deadline, "/bin/sh", "-c", "echo \"$1 ${PATH:+has-path}\"; cat", "sh", "a b"));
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

    private Task<CheckResult> RunAsync(string script) => _harness.RunOnceAsync(Create(Until.Deadline, "/bin/sh", "-c", script));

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
        catch (Exception ex) when (ex is ArgumentException or IOException)
        {
            return false;
        }
    }
}
