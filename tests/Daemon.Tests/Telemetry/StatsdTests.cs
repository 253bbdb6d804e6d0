using System.Net;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Names;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Telemetry;

public sealed class StatsdTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Values_arrive_over_udp()
    {
        using UdpClient server = Listen("127.0.0.1", 0);
        string address = $"127.0.0.1:{Port(server)}";
        Assert.Equal(
            "consul.raft.apply:2.000000|c\nconsul.api.http.GET.v1_kv_:1.500000|ms\nconsul.host.g:3.000000|g\n",
            await SendAsync(new TelemetryConfig { StatsdAddress = address }, server));
        Assert.Equal(
            "consul.raft.apply:2.000000|c|#a:b\nconsul.api.http:1.500000|ms|#a:b,method:GET,path:v1 kv:\nconsul.g:3.000000|g|#a:b\n",
            await SendAsync(new TelemetryConfig { DogstatsdAddress = address, DogstatsdTags = ["a:b"] }, server));
    }

    [Fact]
    public async Task DogStatsD_values_arrive_over_a_Unix_socket()
    {
        string path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        using var server = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        server.Bind(new UnixDomainSocketEndPoint(path));
        var config = new TelemetryConfig { DogstatsdAddress = $"unix://{path}" };
        await using var sinks = new MetricSinks(config, "host", NullLogger.Instance);
        new MetricsRegistry(config, "host", TimeProvider.System, Assert.Single(sinks.All)).IncrCounter("raft.apply");
        var datagram = new byte[1400];
        int length = await server.ReceiveAsync(datagram).WaitAsync(Deadline);
        Assert.Equal("consul.raft.apply:1.000000|c\n", Encoding.UTF8.GetString(datagram, 0, length));

        ConfigException error = Assert.Throws<ConfigException>(static () => MetricSinks.CheckAddresses(new() { DogstatsdAddress = "unix://" }));
        Assert.EndsWith("the socket's path is empty or too long", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Values_arrive_over_tcp_and_after_a_reconnect()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var time = new FakeTimeProvider();
        await using StatsdSink sink = Sink(((IPEndPoint)server.LocalEndpoint).Port, tcp: true, time: time);
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host", TimeProvider.System, sink);
        for (int i = 0; i < 2; i++)
        {
            metrics.IncrCounter("raft.apply", i);
            using TcpClient client = await server.AcceptTcpClientAsync().WaitAsync(Deadline);
            using var reader = new StreamReader(client.GetStream());
            Assert.Equal($"consul.raft.apply:{i}.000000|c", await reader.ReadLineAsync().WaitAsync(Deadline));
            time.Advance(TimeSpan.FromSeconds(5));
        }
    }

    [Fact]
    public async Task Data_from_the_server_does_not_close_the_connection()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await using StatsdSink sink = Sink(((IPEndPoint)server.LocalEndpoint).Port, tcp: true);
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host", TimeProvider.System, sink);
        metrics.IncrCounter("raft.apply");
        using TcpClient client = await server.AcceptTcpClientAsync().WaitAsync(Deadline);
        await client.GetStream().WriteAsync("hello\n"u8.ToArray());
        using var reader = new StreamReader(client.GetStream());
        for (int i = 0; i < 5; i++)
        {
            Assert.Equal("consul.raft.apply:1.000000|c", await reader.ReadLineAsync().WaitAsync(Deadline));
            metrics.IncrCounter("raft.apply");
        }
    }

    [Fact]
    public async Task Server_that_never_reads_blocks_neither_recording_nor_shutdown()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Server.ReceiveBufferSize = 4096;
        server.Start();
        StatsdSink sink = Sink(((IPEndPoint)server.LocalEndpoint).Port, tcp: true);
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host", TimeProvider.System, sink);
        long recorded = 0, sent = -1, since = 0;
        await Until.True(
            () =>
            {
                for (long dropped = sink.Dropped; sink.Dropped == dropped; recorded++) metrics.IncrCounter("raft.apply");
                if (recorded - sink.Dropped != sent) (sent, since) = (recorded - sink.Dropped, Environment.TickCount64);
                return Environment.TickCount64 - since > 1000;
            },
            "nothing gets through for a second");
        await sink.DisposeAsync().AsTask().WaitAsync(Until.Deadline);
    }

    [Fact]
    public async Task Hostname_is_resolved_again_after_failure_or_address_change()
    {
        using UdpClient first = Listen("127.0.0.1", 0), second = Listen("127.0.0.2", Port(first));
        NameLookupResult result = new([], "no such host");
        var time = new FakeTimeProvider();
        await using StatsdSink sink = Sink(
            Port(first), tcp: false, (_, _) => ValueTask.FromResult(result), time);
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host", TimeProvider.System, sink);
        metrics.IncrCounter("raft.apply");
        await Until.True(() => sink is { Dropped: 1, IsFlowing: false }, "the name is not found");
        result = new NameLookupResult([IPAddress.Loopback], null);
        time.Advance(TimeSpan.FromSeconds(5));
        await ReceiveWhileRecordingAsync(first);
        result = new NameLookupResult([IPAddress.Parse("127.0.0.2")], null);
        time.Advance(TimeSpan.FromSeconds(30));
        await ReceiveWhileRecordingAsync(second);

        async Task ReceiveWhileRecordingAsync(UdpClient server) => await Until.True(
            () =>
            {
                metrics.IncrCounter("raft.apply");
                return server.Available > 0;
            },
            "values arrive");
    }

    [Fact]
    public async Task Unreachable_server_only_drops_metrics()
    {
        await using StatsdSink sink = Sink(1, tcp: true);
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host", TimeProvider.System, sink);
        metrics.IncrCounter("raft.apply");
        await Until.True(() => sink.Dropped == 1, "the loss is counted");
    }

    [Fact]
    public void Address_without_port_is_rejected()
    {
        var config = new TelemetryConfig { StatsdAddress = "host" };
        Assert.Equal(
            "failed to initialize telemetry: address host: missing port in address",
            Assert.Throws<ConfigException>(() => new MetricSinks(config, "h", NullLogger.Instance)).Message);
    }

    private static StatsdSink Sink(int port, bool tcp, ResolveName? resolve = null, TimeProvider? time = null) => new(
        "statsd", resolve is null ? "127.0.0.1" : "metrics.test", port, tcp, StatsdLine.Plain, NullLogger.Instance, resolve,
        time is null ? null : new SkewedTime(time) { Timers = TimeProvider.System });

    private static UdpClient Listen(string address, int port) => new(new IPEndPoint(IPAddress.Parse(address), port));

    private static int Port(UdpClient server) => ((IPEndPoint)server.Client.LocalEndPoint!).Port;

    private static async Task<string> SendAsync(TelemetryConfig config, UdpClient server)
    {
        await using var sinks = new MetricSinks(config, "host", NullLogger.Instance);
        var metrics = new MetricsRegistry(config, "host", TimeProvider.System, sinks.All);
        metrics.IncrCounter("raft.apply", 2);
        metrics.Series(MetricKind.Sample, "api.http", new MetricLabel("method", "GET"), new MetricLabel("path", "v1 kv:")).Record(1.5);
        metrics.SetGauge("g", 3);
        using var deadline = new CancellationTokenSource(Deadline);
        var text = new StringBuilder();
        // A slow machine may flush between two values.
        while (text.ToString().Count(static c => c == '\n') < 3)
        {
            text.Append(Encoding.UTF8.GetString((await server.ReceiveAsync(deadline.Token)).Buffer));
        }

        return text.ToString();
    }
}
