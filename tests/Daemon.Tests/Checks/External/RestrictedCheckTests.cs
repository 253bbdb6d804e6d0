using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Checks.External;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Tests.Agent;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Checks;

/// <summary>Runs definitions from the catalog against two listeners on loopback, of which one is allowed.</summary>
public sealed class RestrictedCheckTests : ICheckNotifier, IDisposable
{
    private readonly TcpListener _inside = new(Loopback.PrivateAddress(), 0);
    private readonly TcpListener _outside = new(IPAddress.Loopback, 0);
    private readonly Channel<string> _results = Channel.CreateUnbounded<string>();
    private readonly TimerWheel _wheel = new(TimeProvider.System);
    private readonly RunSlots _slots = new(1);
    private readonly CheckEnvironment _environment;
    private readonly CheckSet _checks;

    public RestrictedCheckTests()
    {
        _inside.Start();
        _outside.Start();
        var policy = new AddressPolicy([new IPNetwork(((IPEndPoint)_inside.LocalEndpoint).Address, 32)]);
        _environment = CheckEnvironment.CreateRestricted(_wheel, NullLogger.Instance, this, new FakeCatalog().Calls, policy, _slots);
        _checks = new CheckSet(_environment, "n1", static _ => "");
    }

    private int OutsidePort => ((IPEndPoint)_outside.LocalEndpoint).Port;

    void ICheckNotifier.UpdateCheck(string checkId, string status, string output) => _results.Writer.TryWrite($"{status}: {output}");

    void ICheckNotifier.RejectCheck(string checkId, string reason) => _results.Writer.TryWrite($"rejected: {reason}");

    public void Dispose()
    {
        _checks.StopAll();
        _environment.Dispose();
        _wheel.Dispose();
        _inside.Dispose();
        _outside.Dispose();
    }

    [Theory]
    [InlineData("tcp", "127.0.0.1")]
    [InlineData("tcp", "localhost")]
    [InlineData("tcp", "")]
    [InlineData("tcp", "[::ffff:127.0.0.1]")]
    [InlineData("tls", "127.0.0.1")]
    [InlineData("http", "localhost")]
    [InlineData("https", "127.0.0.1")]
    [InlineData("grpc", "localhost")]
    [InlineData("h2ping", "127.0.0.1")]
    public async Task No_kind_of_check_dials_an_address_outside(string kind, string host)
    {
        string target = $"{host}:{OutsidePort}";
        Start(kind switch
        {
            "tcp" or "tls" => new() { Tcp = target, TcpUseTls = kind == "tls" },
            "grpc" => new() { Grpc = target },
            "h2ping" => new() { H2Ping = target },
            _ => new() { Http = $"{kind}://{target}/" },
        });

        Assert.Matches("^rejected: .* is outside allowed_networks$", await NextAsync());
        Assert.False(_outside.Pending());
    }

    [Fact]
    public async Task Redirect_does_not_leave_the_allowed_networks()
    {
        Start(new() { Http = $"http://{_inside.LocalEndpoint}/" });

        await RespondAsync($"302 Found\r\nLocation: http://{_inside.LocalEndpoint}/next", "");
        await RespondAsync($"307 Temporary Redirect\r\nLocation: http://localhost:{OutsidePort}/", "");

        Assert.Equal(
            $"passing: HTTP GET http://{_inside.LocalEndpoint}/: 307 Temporary Redirect. The redirect was not followed, because localhost is outside allowed_networks",
            await NextAsync());
        Assert.False(_outside.Pending());
    }

    [Fact]
    public async Task Output_has_the_status_line_and_not_the_body()
    {
        Start(new() { Http = $"http://{_inside.LocalEndpoint}/" });

        await RespondAsync("503 Service Unavailable", "private");

        Assert.Equal($"critical: HTTP GET http://{_inside.LocalEndpoint}/: 503 Service Unavailable", await NextAsync());
    }

    [Fact]
    public async Task Run_holds_a_slot_until_it_ends()
    {
        Start(new() { Http = $"http://{_inside.LocalEndpoint}/" });
        await Until.True(_inside.Pending);

        Task<IDisposable> next = _slots.AcquireAsync(CancellationToken.None).AsTask();
        Assert.False(next.IsCompleted);
        await RespondAsync("200 OK", "");

        (await next.WaitAsync(Until.Deadline)).Dispose();
    }

    [Fact]
    public void Programs_and_requests_with_side_effects_are_rejected()
    {
        HealthCheckDefinition[] definitions =
        [
            new() { ScriptArgs = ["true"] }, new() { ScriptArgs = ["true"], Tcp = "db:1" }, new() { DockerContainerId = "c" },
            new() { Udp = "db:1" }, new() { OsService = "db" }, new() { Http = "http://db/", Method = "DELETE" },
            new() { Http = "http://db/", Body = "text" },
        ];
        Assert.All(definitions, static each => Assert.True(ExternalDefinition.NeedsRunner(each) && ExternalDefinition.FindRejection(each) is not null));
        Assert.Null(ExternalDefinition.FindRejection(new() { Http = "http://db/", Method = "HEAD" }));
        Assert.False(ExternalDefinition.NeedsRunner(new() { TtlNs = GoDuration.Second }));
    }

    [Theory]
    [InlineData(0, 0, 30, 0)]
    [InlineData(1, 2 * GoDuration.Second, 1, 2)]
    [InlineData(-1, GoDuration.Hour, 30, 60)]
    public void Intervals_and_timeouts_are_bounded(long intervalNs, long timeoutNs, int interval, int timeout)
    {
        CheckType type = ExternalDefinition.ToCheckType(new() { Tcp = "db:1", IntervalNs = intervalNs, TimeoutNs = timeoutNs });
        Assert.Equal((interval * GoDuration.Second, timeout * GoDuration.Second), (type.IntervalNs, type.TimeoutNs));
    }

    private void Start(HealthCheckDefinition definition) => _checks.Start(
        ExternalDefinition.ToCheckType(definition with { IntervalNs = GoDuration.Second, TimeoutNs = GoDuration.Minute }) with { CheckId = "c" }, "");

    private Task<string> NextAsync() => _results.Reader.ReadAsync().AsTask().WaitAsync(Until.Deadline);

    private async Task RespondAsync(string head, string body)
    {
        using TcpClient client = await _inside.AcceptTcpClientAsync().WaitAsync(Until.Deadline);
        await TestTlsServer.ReadHeadAsync(client.GetStream());
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {head}\r\nContent-Length: {body.Length}\r\n\r\n{body}"));
    }
}
