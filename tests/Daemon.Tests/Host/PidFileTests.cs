using System.Diagnostics;
using Consul.Fast.Daemon.Host;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Host;

public sealed class PidFileTests : IDisposable
{
    /// <summary>The ID of a process that always runs.</summary>
    private const string Running = "1\n";

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("")]
    [InlineData("text")]
    [InlineData("-1")]
    [InlineData("2147483647")]
    public void File_without_a_running_process_is_replaced_before_the_start(string content)
    {
        File.WriteAllText(_path, content);

        using (new PidFile(_path, NullLogger.Instance)) Assert.Equal($"{Environment.ProcessId}", File.ReadAllText(_path));

        Assert.False(File.Exists(_path));
    }

    [Theory]
    [InlineData("consul-fast", true)]
    [InlineData("consul-fast-1.2.3-linux-x64", true)]
    [InlineData("consul", true)]
    [InlineData("consul-template", false)]
    [InlineData("nginx", false)]
    public async Task Start_spares_the_file_only_if_its_process_runs_this_binary(string name, bool isSpared)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("consul-fast-pid-");
        string program = File.CreateSymbolicLink(Path.Combine(folder.FullName, name), "/bin/sh").FullName;
        using Process other = Process.Start(
            new ProcessStartInfo(program, ["-c", "echo; read line"]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        await other.StandardOutput.ReadLineAsync();
        // An upgrade removes the running binary.
        folder.Delete(recursive: true);
        await File.WriteAllTextAsync(_path, $"{other.Id}");

        string duringStart;
        using (new PidFile(_path, NullLogger.Instance)) duringStart = await File.ReadAllTextAsync(_path);
        other.StandardInput.Close();
        await other.WaitForExitAsync();

        Assert.Equal(($"{(isSpared ? other.Id : Environment.ProcessId)}", isSpared), (duringStart, File.Exists(_path)));
    }

    [Fact]
    public void Failed_start_leaves_the_file_of_a_process_with_the_same_name()
    {
        string content = $"{Environment.ProcessId}\n";
        File.WriteAllText(_path, content);

        new PidFile(_path, NullLogger.Instance).Dispose();

        Assert.Equal(content, File.ReadAllText(_path));
    }

    [Fact]
    public void Exit_leaves_a_file_that_another_agent_has_written_since()
    {
        using (new PidFile(_path, NullLogger.Instance)) File.WriteAllText(_path, Running);

        Assert.Equal(Running, File.ReadAllText(_path));
    }
}
