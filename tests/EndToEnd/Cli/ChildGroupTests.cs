using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>
/// The child commands of <c>lock</c> and <c>watch</c> are terminated with all their descendants, and can use the terminal.
/// </summary>
[Trait("Platform", "uses child processes")]
public sealed class ChildGroupTests : IAsyncLifetime
{
    private readonly List<Process> _processes = [];
    private readonly List<int> _jobs = [];
    private Agent _agent = null!;

    public async ValueTask InitializeAsync() => _agent = await Agent.StartRegisteredAsync();

    public ValueTask DisposeAsync()
    {
        foreach (Process process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.Dispose();
        }

        foreach (int job in _jobs.Where(IsRunning)) Signal.Send(job, Signal.Kill);
        _agent.Dispose();
        return default;
    }

    /// <summary>One test for three holders, because each takes 20 seconds.</summary>
    [Fact]
    [Trait("LinuxOnly", "needs the watchdog and the kill switch")]
    [Trait("Suite", "Timed")]
    public async Task Holder_that_cannot_renew_its_session_kills_its_job()
    {
        const string ignoreSigterm = "trap '' TERM;";
        Holder[] holders = await Task.WhenAll(
            StartAsync(["lock", "lock"], ignoreSigterm), StartAsync(["lock", "-n=2", "semaphore"]), StartAsync(["lock", "stopped"]));

        Signal.Send(holders[2].Process.Id, Signal.Stop);
        _agent.Send(Signal.Stop);
        var elapsed = Stopwatch.StartNew();

        await Until.True(() => !holders.Any(static holder => IsRunning(holder.Job)), "all jobs have ended");
        // The next holder can start once the lock-delay is over.
        if (ProgramFile.IsPublished) Assert.InRange(elapsed.Elapsed.TotalSeconds, 15, 22);
        foreach (Holder holder in holders[..2])
        {
            Assert.Equal(1, await WaitForExitAsync(holder.Process));
            Assert.Contains("Lock lost: the session could not be renewed within its TTL of 15s", holder.Output.Errors);
        }
    }

    [Theory]
    [InlineData("-n=1")]
    [InlineData("-n=2")]
    public async Task Lost_lock_ends_the_whole_job_and_fails(string limit)
    {
        Holder holder = await StartAsync(["lock", limit, "job"]);
        string? session = (await _agent.Api.Get("/v1/session/list")).Json[0].GetProperty("ID").GetString();

        (await _agent.Api.Put($"/v1/session/destroy/{session}")).Expect(200);

        Assert.Equal(1, await WaitForExitAsync(holder.Process));
        Assert.False(IsRunning(holder.Job));
    }

    [Theory]
    [InlineData(Signal.Kill, "lock", "job")]
    [InlineData(Signal.Hangup, "lock", "job")]
    [InlineData(Signal.Kill, "watch", "-type=nodes")]
    [Trait("LinuxOnly", "needs the kill switch")]
    public Task Fatal_signal_ends_the_whole_job(int signal, params string[] words) => Signal_ends_the_whole_job(signal, words);

    [Theory]
    [InlineData(Signal.Terminate, "lock", "job")]
    [InlineData(Signal.Terminate, "watch", "-type=nodes")]
    public async Task Signal_ends_the_whole_job(int signal, params string[] words)
    {
        // The test runner may ignore SIGHUP, which its children would inherit.
        Holder holder = await StartAsync(words, wrapper: ["env", "--default-signal=HUP"]);

        Signal.Send(holder.Process.Id, signal);

        await Until.True(() => !IsRunning(holder.Job) && holder.Process.HasExited, "the job and its parent have ended");
    }

    [Theory]
    [InlineData("lock", "job")]
    [InlineData("watch", "-type=nodes")]
    [Trait("LinuxOnly", "reads /proc")]
    public async Task User_signals_are_discarded_and_keep_their_default_in_the_job(params string[] words)
    {
        const long UserSignals = (1 << (Signal.UserOne - 1)) | (1 << (Signal.UserTwo - 1));
        Holder holder = await StartAsync(words);
        string ignored = File.ReadLines($"/proc/{holder.Job}/status")
            .Single(static line => line.StartsWith("SigIgn:", StringComparison.Ordinal));
        Assert.Equal(0, long.Parse(ignored["SigIgn:".Length..], NumberStyles.HexNumber, CultureInfo.InvariantCulture) & UserSignals);

        foreach (int signal in (int[])[Signal.UserOne, Signal.UserTwo, Signal.Terminate]) Signal.Send(holder.Process.Id, signal);

        // A process that a signal has killed has an exit code above 128.
        Assert.InRange(await WaitForExitAsync(holder.Process), 0, 1);
    }

    [Fact]
    public async Task Background_process_of_a_finished_command_keeps_running()
    {
        CommandResult run = await _agent.Run("lock", "job", "sleep 300 >/dev/null 2>&1 & echo $!");
        _jobs.Add(int.Parse(run.Out, CultureInfo.InvariantCulture));

        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.Equal(0, (await _agent.Run("lock", "job", "true")).Exit);
        Assert.True(IsRunning(_jobs[0]));
    }

    [Theory]
    [InlineData("-pass-stdin job 'read line; echo child=$line'")]
    [InlineData("job 'read line </dev/tty; echo child=$line'")]
    public async Task Command_reads_the_terminal_and_returns_it(string arguments)
    {
        (Process terminal, ProcessOutput screen) = StartInTerminal($"\"$PROGRAM\" lock {arguments}; read line; echo shell=$line");

        await terminal.StandardInput.WriteAsync("first\nsecond\n");

        Assert.Equal(0, await WaitForExitAsync(terminal));
        Assert.Contains("child=first", screen.Text);
        Assert.Contains("shell=second", screen.Text);
    }

    [Theory]
    [InlineData("-pass-stdin=false")]
    [InlineData("-pass-stdin=true")]
    [Trait("LinuxOnly", "needs process groups")]
    public async Task Ctrl_Z_is_ignored_and_Ctrl_C_ends_the_job_and_releases_the_lock(string flag)
    {
        string pidFile = NewPidFile();
        // Ctrl-Z has an effect only under a shell with job control.
        (Process terminal, _) = StartInTerminal($"set -m; \"$PROGRAM\" lock {flag} job '{JobScript(pidFile)}'; exit $?");
        int job = await WaitForJobAsync(pidFile);

        await terminal.StandardInput.WriteAsync("\x1a\x03");

        Assert.Equal(0, await WaitForExitAsync(terminal));
        Assert.False(IsRunning(job));
        Assert.Equal("[]", (await _agent.Api.Get("/v1/kv/?keys")).Text);
    }

    /// <summary>The job is a child of the command's shell, so a signal to the shell alone does not end it.</summary>
    private static string JobScript(string pidFile, string prologue = "") =>
        $"({prologue} exec sleep 300) & echo $! $PPID >{pidFile}; wait";

    private static string NewPidFile() => Path.Combine(Leftovers.NewFolder("job"), "job.pid");

    private static bool IsRunning(int pid) => ReadProcFile($"/proc/{pid}/stat")?.Contains(") Z ", StringComparison.Ordinal) == false;

    /// <summary>The thread that waits for the child starts after the kill switch and the terminal are set up.</summary>
    private static bool IsWaitingForChild(string pid) => Directory.GetDirectories($"/proc/{pid}/task")
        .Any(static thread => ReadProcFile($"{thread}/comm")?.StartsWith("end of a", StringComparison.Ordinal) == true);

    /// <returns>Null if the process or thread is gone.</returns>
    private static string? ReadProcFile(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static async Task<int> WaitForExitAsync(Process process)
    {
        await process.WaitForExitAsync().WaitAsync(Until.Deadline);
        return process.ExitCode;
    }

    private async Task<Holder> StartAsync(string[] words, string prologue = "", string[]? wrapper = null)
    {
        string pidFile = NewPidFile();
        (Process process, ProcessOutput output) = Start([.. wrapper ?? [], ProgramFile.FullPath, .. words, JobScript(pidFile, prologue)]);
        return new Holder(process, output, await WaitForJobAsync(pidFile));
    }

    private async Task<int> WaitForJobAsync(string pidFile)
    {
        await Until.True(() => File.Exists(pidFile) && File.ReadAllText(pidFile).EndsWith('\n'), "the job has started");
        string[] pids = File.ReadAllText(pidFile).Split();
        int job = int.Parse(pids[0], CultureInfo.InvariantCulture);
        lock (_jobs) _jobs.Add(job);
        if (!ProgramFile.IsPortable) await Until.True(() => IsWaitingForChild(pids[1]), "the job is supervised");
        return job;
    }

    private (Process Process, ProcessOutput Output) StartInTerminal(string command) =>
        Start(["script", "--quiet", "--return", "--command", command, "/dev/null"]);

    private (Process Process, ProcessOutput Output) Start(string[] words)
    {
        Process process = Process.Start(new ProcessStartInfo(words[0], words[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["CONSUL_HTTP_ADDR"] = _agent.HttpAddress, ["SHELL"] = "/bin/sh", ["PROGRAM"] = ProgramFile.FullPath },
        })!;
        _processes.Add(process);
        return (process, new ProcessOutput(process));
    }

    private sealed record Holder(Process Process, ProcessOutput Output, int Job);
}
