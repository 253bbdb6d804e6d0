using System.Diagnostics;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Runs the Helm image's <c>wget</c> with <c>echo</c> in place of BusyBox.</summary>
public sealed class WgetScriptTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("wget-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("-q --spider http://HOST:8500/v1/status/leader")]
    [InlineData("-qO- HOST:8500/v1/kv/localhost?a=//localhost HOST")]
    [InlineData("-Oout https://localhost:secret@HOST?a@localhost")]
    [InlineData("-qO localhost --post-data http://localhost/ --header=localhost http://HOST")]
    [InlineData("http://localhost.example.com/ http://localhost:secret@example.com http://a/localhost a/http://localhost *")]
    public async Task Only_the_host_of_a_url_is_replaced(string command)
    {
        File.CreateSymbolicLink(Path.Combine(_directory, "busybox"), "/bin/echo");
        string[] arguments = command.Replace("HOST", "localhost", StringComparison.Ordinal).Split(' ');
        var start = new ProcessStartInfo("/bin/sh", [Path.Combine(Checkout.Root(), "packaging/helm/wget"), .. arguments])
        {
            RedirectStandardOutput = true,
            Environment = { ["PATH"] = _directory },
        };

        using Process script = Process.Start(start)!;
        string output = await script.StandardOutput.ReadToEndAsync();
        await script.WaitForExitAsync();

        Assert.Equal($"wget {command.Replace("HOST", "127.0.0.1", StringComparison.Ordinal)}\n", output);
    }
}
