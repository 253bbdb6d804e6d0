using System.Net;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Tests.Xds;

/// <summary>Tests the bounds of a stream on a real port. The service responds to each request with as many bytes as its nonce says.</summary>
public sealed class AdsStreamTests : IAsyncLifetime, IDisposable
{
    private const int Port = 8502;

    private readonly FakeTimeProvider _time = new();
    private readonly TimerWheel _connectionTimers = new(), _streamTimers;
    private readonly ScriptedResolver _tokens = new() { Resolve = static _ => Task.FromResult(ResolvedToken.Unchecked) };
    private readonly LogLines _log = new();
    private readonly AdsTarget _target = new(new IPEndPoint(Loopback.PrivateAddress(), Port));
    private readonly GrpcPorts _ports;

    public AdsStreamTests()
    {
        _streamTimers = new TimerWheel(_time);
        AgentConfig config = ConfigSetup.Server($"ports {{ grpc = {Port} }} client_addr = \"{((IPEndPoint)_target.Address).Address}\"").Config;
        _ports = new GrpcPorts(config, new GrpcHost(config, _connectionTimers, NoMetrics.Instance, _log), _connectionTimers, _log);
        var context = new AdsContext(_tokens, new DeliveryAuthorizer(_tokens, "dc1", deniesWhenDown: false, _time), _streamTimers, _log);
        new AdsService(_ports.Methods, context, NoMetrics.Instance).Add(AdsService.DeltaPath, RespondAsync);
        _ports.Start(tls: null);
    }

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        await _ports.DisposeAsync();
        Dispose();
    }

    public void Dispose()
    {
        _connectionTimers.Dispose();
        _streamTimers.Dispose();
    }

    [Fact]
    public async Task Requests_may_exceed_the_flow_control_window_and_closing_ends_the_stream()
    {
        using var call = new AdsCall(_target);
        for (int round = 0; round < 3; round++) call.Send([.. Request(1), .. Proto.Field(3, new byte[1024 * 1024])]);
        call.CloseSend();
        for (int round = 0; round < 3; round++) Assert.NotNull(await call.ReceiveAsync());
        Assert.Null(await call.ReceiveAsync());
        Assert.Equal("0: ", call.Status);
    }

    [Theory]
    [InlineData("", "3: type URL is required for ADS")]
    [InlineData("127f", "13: grpc: failed to unmarshal the received message unexpected EOF")]
    [InlineData(null, "8: grpc: received message larger than max (4194305 vs. 4194304)")]
    public async Task Invalid_request_ends_the_stream(string? hex, string status)
    {
        using var call = new AdsCall(_target);
        call.Send(hex is null ? new byte[AdsStream.RequestBytesMax + 1] : Convert.FromHexString(hex));
        Assert.Null(await call.ReceiveAsync());
        Assert.Equal(status, call.Status);
        Assert.Contains(_log.Lines, line => line.EndsWith(status.Split(": ", 2)[1], StringComparison.Ordinal));
    }

    [Fact]
    public async Task Client_that_never_reads_loses_only_its_own_stream()
    {
        using AdsCall stuck = new(_target), other = new(_target);
        stuck.Send(Request(1024 * 1024));
        await _time.AdvanceUntil(
            AdsStream.WriteTimeout, () => _log.Lines.Any(static line => line.EndsWith("did not read a response within 30 s", StringComparison.Ordinal)));
        other.Send(Request(1));
        Assert.NotNull(await other.ReceiveAsync());
    }

    [Fact]
    public async Task Idle_stream_outlasts_an_outage_but_not_its_token()
    {
        using var call = new AdsCall(_target);
        call.Send(Request(1));
        Assert.NotNull(await call.ReceiveAsync());
        int checks = 0;
        _tokens.Resolve = _ => Task.FromResult(Interlocked.Increment(ref checks) < 3
            ? new ResolvedToken { Authorizer = Authorizer.DenyAll, Error = "no servers", IsFromDownPolicy = true } : ResolvedToken.NotFound);
        await _time.AdvanceUntil(AdsStream.CheckInterval, () => Volatile.Read(ref checks) >= 3);
        Assert.Null(await call.ReceiveAsync());
        Assert.Equal("16: unauthenticated: ACL not found", call.Status);
    }

    [Fact]
    public async Task Warnings_are_limited()
    {
        using var call = new AdsCall(_target);
        for (int number = 0; number < 100; number++) call.Send(Proto.Field(2, $"type{number / 2}"));
        call.Send(Request(1));
        Assert.NotNull(await call.ReceiveAsync());
        Assert.Equal(
            Enumerable.Range(0, AdsStream.WarningsMax).Select(static number => $"Warning: ignoring a request for the unknown type type{number}: node_id="),
            _log.Lines.Where(static line => line.StartsWith("Warning", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Rejection_is_logged_without_the_private_key_that_it_quotes()
    {
        using var call = new AdsCall(_target);
        call.Send([.. Request(1), .. Proto.Field(7, Proto.Field(2, "Invalid path: -----BEGIN EC PRIVATE KEY-----\nc2VjcmV0"))]);
        Assert.NotNull(await call.ReceiveAsync());
        Assert.Contains(_log.Lines, static line => line.EndsWith("Invalid path: -----BEGIN EC <hidden>: node_id=", StringComparison.Ordinal));
    }

    private static byte[] Request(int responseBytes) => [.. Proto.Field(2, ResourceType.Cluster.Url), .. Proto.Field(6, $"{responseBytes}")];

    private static async Task RespondAsync(AdsStream stream)
    {
        while (await stream.WaitAsync())
        {
            await stream.AuthorizeAsync(stream.HeaderToken);
            while (stream.ReadDeltaRequest() is { } request)
            {
                if (request.Type is { } type && int.TryParse(request.Nonce, out int size))
                    await stream.WriteAsync(new DeltaResponse(type, "", [new XdsResource("a", new byte[size], [])], []));
            }
        }
    }
}
