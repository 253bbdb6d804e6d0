using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests the CLI against a server that requires a client certificate.</summary>
public sealed class ClientTlsTests
{
    private static readonly TimeSpan s_limit = Until.Deadline;

    [Fact]
    public async Task Client_certificate_is_sent_with_its_chain()
    {
        using var ca = new TestCa();
        using var intermediate = new TestCa("Intermediate", ca);
        using X509Certificate2 ours = intermediate.Client();
        using X509Certificate2 theirs = ca.Server();
        using TlsFiles client = TlsFiles.With(ca, ours, intermediate.Pem);
        using TlsFiles server = TlsFiles.With(ca, theirs);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task<TlsConnectionInfo?> serving = ServeAsync(listener, server.Load(static settings => settings with { VerifyIncoming = true }));
        TlsSettings files = client.Settings();
        var settings = new ClientSettings
        {
            Address = $"https://localhost:{((IPEndPoint)listener.LocalEndpoint).Port}",
            CaFile = files.CaFile,
            ClientCert = files.CertFile,
            ClientKey = files.KeyFile,
        };
        Assert.True(ConsulClient.TryCreate(settings, out ConsulClient? consul, out string error), error);
        using ConsulClient owned = consul!;
        Reply reply = await owned.GetAsync("/v1/status/leader").WaitAsync(s_limit);
        Assert.True(reply.Error is null, reply.Error);
        Assert.True((await serving.WaitAsync(s_limit))!.PeerVerified);
    }

    [Theory]
    [InlineData("")]
    [InlineData("server.dc1.consul")]
    public async Task Stalled_handshake_times_out(string serverName)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var settings = new ClientSettings
        {
            Address = $"https://{silent.LocalEndpoint}",
            TlsServerName = serverName,
            SecureConnectTimeout = TimeSpan.FromMilliseconds(100),
        };
        Assert.True(ConsulClient.TryCreate(settings, out ConsulClient? consul, out string error), error);
        using ConsulClient owned = consul!;
        string expected = $"Get \"{settings.Address}/v1/a\": net/http: TLS handshake timeout";

        Assert.Equal(expected, (await owned.GetAsync("/v1/a").WaitAsync(s_limit)).Error);
        Assert.Equal(expected, (await owned.StreamAsync("/v1/a", new(), static _ => Task.CompletedTask).WaitAsync(s_limit)).Error);
        IOException ex = await Assert.ThrowsAsync<IOException>(() => owned.OpenAsync(source: null, default).WaitAsync(s_limit));
        Assert.Equal("net/http: TLS handshake timeout", ex.Message);
    }

    [Theory]
    [InlineData(-1, 10, true, "localhost", "the CA has expired")]
    [InlineData(30, -1, true, "localhost", "the agent's certificate has expired")]
    [InlineData(30, 10, false, "localhost", "the agent's certificate is from an unknown CA")]
    [InlineData(30, 10, true, "127.0.0.1", "the agent's certificate is not valid for this address")]
    public async Task Doctor_names_the_cause_of_a_failed_handshake(int caDays, int days, bool isTrusted, string host, string cause)
    {
        using TestCa ca = new(daysLeft: caDays), other = new("Other CA");
        using X509Certificate2 certificate = ca.Issue("server", ["localhost"], fromDays: -5, toDays: days);
        using TlsFiles server = TlsFiles.With(ca, certificate), client = TlsFiles.With(isTrusted ? ca : other, certificate);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task<CliRun> doctor = CliRun.Create(
            "doctor", $"-http-addr=https://{host}:{((IPEndPoint)listener.LocalEndpoint).Port}", $"-ca-file={client.Settings().CaFile}");
        using Socket socket = await listener.AcceptSocketAsync().WaitAsync(s_limit);
        TlsOutcome outcome = await server.Load().ForUpgrade().RunAsync(new NetworkStream(socket), CancellationToken.None);
        CliRun run = await doctor.WaitAsync(s_limit);
        outcome.Stream?.Dispose();
        Assert.Equal(2, run.Exit);
        Assert.StartsWith($"CRITICAL  certificates: {cause}", run.Out, StringComparison.Ordinal);
        Assert.Contains("UNKNOWN   everything: cannot reach the agent: ", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("server.dc1.consul", true)]
    [InlineData("", false)]
    public async Task Expired_client_certificate_is_named_only_if_the_agent_rejects_it(string serverName, bool isRequired)
    {
        using var ca = new TestCa();
        using X509Certificate2 expired = ca.Issue("cli", [], fromDays: -5, toDays: -1), theirs = ca.Server();
        using TlsFiles client = TlsFiles.With(ca, expired), server = TlsFiles.With(ca, theirs);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        TlsSource tls = server.Load(settings => settings with { VerifyIncoming = isRequired });
        TlsSettings files = client.Settings();
        Task<CliRun> command = CliRun.Create(
            "reload", $"-http-addr=https://localhost:{((IPEndPoint)listener.LocalEndpoint).Port}", $"-ca-file={files.CaFile}",
            $"-client-cert={files.CertFile}", $"-client-key={files.KeyFile}", $"-tls-server-name={serverName}");
        await (isRequired ? RejectAsync() : ServeAsync(listener, tls)).WaitAsync(s_limit);

        CliRun run = await command.WaitAsync(s_limit);
        Assert.Equal(isRequired ? 1 : 0, run.Exit);
        string expected = $"the client certificate {files.CertFile} expired at {expired.NotAfter.ToUniversalTime():u}";
        Assert.True(run.Error.Contains(expected, StringComparison.Ordinal) == isRequired, run.Error);

        // The HTTP client may connect again.
        async Task RejectAsync()
        {
            while (await Task.WhenAny(command, listener.AcceptSocketAsync()) is Task<Socket> accepted)
                await tls.ForUpgrade().RunAsync(new NetworkStream(await accepted, ownsSocket: true), CancellationToken.None);
        }
    }

    private static async Task<TlsConnectionInfo?> ServeAsync(TcpListener listener, TlsSource tls)
    {
        using Socket socket = await listener.AcceptSocketAsync();
        TlsOutcome outcome = await tls.ForUpgrade().RunAsync(new NetworkStream(socket), CancellationToken.None);
        Assert.Null(outcome.Failure);
        await outcome.Stream!.ReadExactlyAsync(new byte["GET /v1/status/leader HTTP/1.1\r\n".Length]);
        await outcome.Stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"u8.ToArray());
        return outcome.Info;
    }
}
