using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

/// <summary>A resumed session would hide a replaced certificate. TLS 1.2 sends the certificate unencrypted, so the test sees it.</summary>
public sealed class TlsResumptionTests
{
    [Theory]
    [InlineData("http")]
    [InlineData("tcp")]
    [InlineData("grpc")]
    [InlineData("h2ping")]
    public async Task Every_run_receives_the_certificate(string kind)
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
#pragma warning disable CA5398 // Later versions encrypt the certificate.
            EnabledSslProtocols = SslProtocols.Tls12,
#pragma warning restore CA5398
        };
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        for (int run = 1; run <= 3; run++)
        {
            using var harness = new CheckHarness();
            Task<CheckResult> result = harness.RunOnceAsync(CreateCheck(harness.Environment, kind, $"{listener.LocalEndpoint}"));
            await using var wire = new RecordingStream(await listener.AcceptSocketAsync().WaitAsync(Until.Deadline));
            await using (var stream = new SslStream(wire))
            {
                await stream.AuthenticateAsServerAsync(options).WaitAsync(Until.Deadline);
                await stream.ShutdownAsync();
            }

            await result;
            Assert.True(wire.Sent.ToArray().AsSpan().IndexOf(certificate.RawData) >= 0, $"run {run} resumed a session");
        }
    }

    private static PeriodicCheck CreateCheck(CheckEnvironment environment, string kind, string address)
    {
        var type = new CheckType { CheckId = "c", IntervalNs = 1_000_000_000, TlsServerName = $"{kind}.test", TlsSkipVerify = true };
        return kind switch
        {
            "http" => new HttpCheck(environment, type with { Http = $"https://{address}/" }),
            "tcp" => new TcpCheck(environment, type with { Tcp = address, TcpUseTls = true }),
            "grpc" => new GrpcCheck(environment, type with { Grpc = address, GrpcUseTls = true }),
            _ => new H2PingCheck(environment, type with { H2Ping = address }),
        };
    }

    private sealed class RecordingStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        public List<byte> Sent { get; } = [];

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Sent.AddRange(buffer.Span);
            return base.WriteAsync(buffer, cancellationToken);
        }
    }
}
