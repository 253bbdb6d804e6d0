using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class DockerCheckTests : IAsyncLifetime, IDisposable
{
    private readonly string _socket = Path.Combine(Path.GetTempPath(), $"docker-{Guid.NewGuid():N}.sock");
    private readonly CheckHarness _harness;
    private HttpTestServer _engine = null!;
    private string _created = "";
    private string _exitCode = "0";

    public DockerCheckTests() =>
        _harness = new CheckHarness(outputMaxSize: 8, variable: name => name == "DOCKER_HOST" ? "unix://" + _socket : null);

    public async ValueTask InitializeAsync() => _engine = await HttpTestServer.StartAsync(
        routes =>
        {
            routes.Add("/containers/", "POST", CreateAsync);
            routes.Add("/exec/", "GET,POST", ExecuteAsync);
        },
        new HttpOptions { Listeners = [new HttpListenAddress { UnixPath = _socket }] });

    public async ValueTask DisposeAsync()
    {
        await _engine.DisposeAsync();
        Dispose();
    }

    public void Dispose() => _harness.Dispose();

    [Theory]
    [InlineData("0", "passing")]
    [InlineData("null", "passing")]
    [InlineData("1", "warning")]
    [InlineData("7", "critical")]
    public async Task Exit_code_in_the_container_decides(string code, string status)
    {
        _exitCode = code;
        CheckResult result = await RunAsync("box");
        Assert.Equal(new CheckResult("c", status, "Captured 8 of 10 bytes\n...\n23456789"), result);
        using JsonDocument created = JsonDocument.Parse(_created);
        Assert.False(created.RootElement.GetProperty("Tty").GetBoolean());
        Assert.Equal(["true", "-v"], created.RootElement.GetProperty("Cmd").EnumerateArray().Select(static arg => arg.GetString()));
    }

    [Fact]
    public async Task Docker_api_error_is_critical() => Assert.Equal(
        new CheckResult("c", "critical", "create exec failed for unknown container none"), await RunAsync("none"));

    private Task<CheckResult> RunAsync(string container) => _harness.RunOnceAsync(new DockerCheck(_harness.Environment, new CheckType
    {
        CheckId = "c",
        DockerContainerId = container,
        ScriptArgs = ["true", "-v"],
        IntervalNs = 20 * GoDuration.Millisecond,
    }));

    private async ValueTask CreateAsync(HttpExchange exchange)
    {
        if (exchange.Argument != "box/exec")
        {
            exchange.NotFound("No such container");
            return;
        }

        _created = Encoding.UTF8.GetString((await exchange.ReadBodyAsync()).Span);
        exchange.Json(201, 0, static (writer, _) =>
        {
            writer.WriteStartObject();
            writer.WriteString("Id", "e1");
            writer.WriteEndObject();
        });
    }

    private ValueTask ExecuteAsync(HttpExchange exchange)
    {
        if (exchange.Argument == "e1/start") exchange.Text(200, "0123456789");
        else exchange.Text(200, $"{{\"ExitCode\":{_exitCode}}}");
        return default;
    }
}
