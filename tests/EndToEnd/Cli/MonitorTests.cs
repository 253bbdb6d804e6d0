using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests commands that monitor an agent until the user interrupts them.</summary>
public sealed class MonitorTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private readonly Agent _agent = shared.Agent;

    [Theory]
    [InlineData(Signal.Interrupt)]
    [InlineData(Signal.Terminate)]
    public async Task Monitor_streams_lines_below_the_agent_log_level_and_exits_on_a_signal(int signal)
    {
        string key = $"monitored/{signal}";
        (int exit, ProcessOutput output) = await WatchAsync(
            _agent, ["monitor", "-log-level=trace"],
            async output =>
            {
                (await _agent.Api.Put("/v1/kv/" + key, "1")).Expect(200);
                return output.Contains($"[DEBUG] agent.http: Request finished: method=PUT url=/v1/kv/{key}");
            },
            signal);
        Assert.Equal((0, ""), (exit, output.Errors));
        Assert.False(_agent.Output.Contains(key));
    }

    [Fact]
    public async Task Interrupted_debug_saves_its_partial_capture()
    {
        string output = Path.Combine(_agent.Folder, "recorded");
        (int exit, ProcessOutput said) = await WatchAsync(
            _agent, ["debug", "-capture=metrics", "-capture=logs", "-capture=agent", "-output=" + output],
            static output => Task.FromResult(output.Contains("==> Capture successful ")),
            Signal.Interrupt);
        Assert.Equal(0, exit);
        Assert.Equal("==> Error encountered during collection: stopping collection due to shutdown signal\n", said.Errors);
        List<string> names = [];
        await using var packed = new GZipStream(File.OpenRead(output + ".tar.gz"), CompressionMode.Decompress);
        await using var archive = new TarReader(packed);
        while (await archive.GetNextEntryAsync() is { } entry) names.Add(Path.GetFileName(entry.Name));
        Assert.Equal(["recorded", names[1], "consul.log", "metrics.json", "agent.json", "index.json"], names);
        Assert.False(Directory.Exists(output));
    }

    /// <summary>Runs a command until the expected output appears, then stops it with a signal.</summary>
    internal static async Task<(int Exit, ProcessOutput Output)> WatchAsync(
        Agent agent, string[] words, Func<ProcessOutput, Task<bool>> isSeen, int signal)
    {
        var start = new ProcessStartInfo(ProgramFile.FullPath, words) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["CONSUL_HTTP_ADDR"] = agent.HttpAddress;
        using Process process = Process.Start(start)!;
        try
        {
            var output = new ProcessOutput(process);
            await Until.True(() => isSeen(output), $"the output of {words[0]}");
            Signal.Send(process.Id, signal);
            using var timeout = new CancellationTokenSource(Until.Deadline);
            await process.WaitForExitAsync(timeout.Token);
            return (process.ExitCode, output);
        }
        finally
        {
            if (!process.HasExited) process.Kill();
        }
    }
}
