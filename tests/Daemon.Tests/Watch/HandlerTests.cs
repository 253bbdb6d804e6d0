using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Watch;

namespace Consul.Fast.Daemon.Tests.Watch;

/// <summary>Tests how configured watch handlers receive new data, and what they log.</summary>
public sealed class HandlerTests : IDisposable
{
    private static readonly TimeSpan Deadline = Until.Deadline;
    private static readonly WatchResult Result = new(7, "[1]\n"u8.ToArray());

    private readonly LogLines _log = new();
    private readonly ScriptLauncher _scripts = new();

    public void Dispose() => _scripts.Dispose();

    [Fact]
    public async Task Command_receives_the_data_and_index()
    {
        await Run(Result, "sh", "-c", "cat; echo $CONSUL_INDEX >&2");
        Assert.Equal("Debug: watch handler output: watch_handler=command output=[1]\n7\n", Assert.Single(_log.Lines));
    }

    [Fact]
    public async Task Failed_command_is_logged_with_the_tail_of_its_output()
    {
        await Run(Result, "sh", "-c", "head -c 5000 /dev/zero | tr '\\0' x; exit 3");
        Assert.Equal(
            [
                "Error: Failed to run watch handler: watch_handler=command error=exit status 3",
                $"Debug: watch handler output: watch_handler=command output=Captured 4096 of 5000 bytes\n...\n{new string('x', 4096)}",
            ],
            _log.Lines);
    }

    [Fact]
    public async Task Command_that_ignores_stdin_does_not_block() => await Run(new WatchResult(7, new byte[1 << 20]), "true");

    [Fact]
    public async Task Agent_shutdown_terminates_the_command()
    {
        using var end = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
        await new ScriptHandler(["sleep", "300"], "", _scripts, _log).HandleAsync(Result, end.Token).WaitAsync(Deadline);
        Assert.Empty(_log.Lines);
    }

    [Theory]
    [InlineData(200, "Trace: http watch handler output: watch={0} output=seen")]
    [InlineData(500, "Error: http watch handler failed with output: watch={0} status=500 Internal Server Error output=seen")]
    public async Task Http_handler_sends_the_data(int status, string expected)
    {
        using StubAgent server = new StubAgent().Respond("PUT /hook", "seen", status);
        string url = $"http://{server.Address}/hook";
        var config = new HttpHandlerConfig(url, "PUT", Deadline, [], TlsSkipVerify: false);
        await new HttpHandler(config, new ProbeClient(ProxySettings.None), _log).HandleAsync(Result, CancellationToken.None);
        Assert.Equal("PUT /hook [1]", Assert.Single(server.Requests));
        Assert.Equal(string.Format(null, expected, url), Assert.Single(_log.Lines));
    }

    [Theory]
    [InlineData("PUT")]
    [InlineData("not a method")]
    public async Task Http_handler_logs_no_query_value(string method)
    {
        using var server = new StubAgent { Otherwise = (500, "") };
        var config = new HttpHandlerConfig($"http://{server.Address}/hook?code=s3cr3t", method, Deadline, [], TlsSkipVerify: false);
        await new HttpHandler(config, new ProbeClient(ProxySettings.None), _log).HandleAsync(Result, CancellationToken.None);
        Assert.Contains($"watch=http://{server.Address}/hook?code=<hidden> ", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Http_handler_times_out_without_a_response()
    {
        using StubAgent server = new StubAgent().Respond("POST /hook", "", status: 0);
        string url = $"http://{server.Address}/hook";
        var config = new HttpHandlerConfig(url, "POST", TimeSpan.FromMilliseconds(200), [], TlsSkipVerify: false);
        var handler = new HttpHandler(config, new ProbeClient(ProxySettings.None), _log);
        // On a loaded machine, the timeout can expire before the connection is established.
        await Until.True(async () =>
        {
            _log.Lines.Clear();
            await handler.HandleAsync(Result, CancellationToken.None).WaitAsync(Deadline);
            return !Assert.Single(_log.Lines).Contains("dial tcp", StringComparison.Ordinal);
        });
        Assert.StartsWith(
            $"Error: Failed to invoke http watch handler: watch={url} error=Post \"{url}\": context deadline exceeded", Assert.Single(_log.Lines));
    }

    private Task Run(WatchResult result, params string[] args) =>
        new ScriptHandler(args, "command", _scripts, _log).HandleAsync(result, CancellationToken.None).WaitAsync(Deadline);
}
