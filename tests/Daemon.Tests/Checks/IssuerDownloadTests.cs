using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

/// <summary>
/// A certificate can contain a URL for its issuer's certificate (AIA). Fetching it would let a check target send the agent anywhere.
/// </summary>
public sealed class IssuerDownloadTests : IDisposable
{
    private readonly CheckHarness _harness = new();
    private readonly TcpListener _trap = new(IPAddress.Loopback, 0);

    public IssuerDownloadTests() => _trap.Start();

    public void Dispose()
    {
        _trap.Dispose();
        _harness.Dispose();
    }

    [Theory]
    [InlineData("http", true)]
    [InlineData("http", false)]
    [InlineData("grpc", true)]
    [InlineData("grpc", false)]
    [InlineData("h2ping", true)]
    [InlineData("h2ping", false)]
    public async Task Issuer_url_in_a_certificate_is_never_fetched(string kind, bool skipVerify)
    {
        using var server = new TestTlsServer($"http://{_trap.LocalEndpoint}/issuer.cer");
        var definition = new CheckType
        {
            CheckId = "c",
            TlsSkipVerify = skipVerify,
            IntervalNs = 20 * GoDuration.Millisecond,
            TimeoutNs = GoDuration.ToNanoseconds(Until.Deadline),
        };
        IRunningCheck check = kind switch
        {
            "http" => new HttpCheck(_harness.Environment, definition with { Http = $"https://{server.EndPoint}/" }),
            "grpc" => new GrpcCheck(_harness.Environment, definition with { Grpc = $"{server.EndPoint}", GrpcUseTls = true }),
            _ => new H2PingCheck(_harness.Environment, definition with { H2Ping = $"{server.EndPoint}" }),
        };
        CheckResult result = await _harness.RunOnceAsync(check);
        Assert.False(_trap.Pending());
        Assert.Equal(!skipVerify, result.Output.Contains("x509: certificate signed by unknown authority", StringComparison.Ordinal));
        if (kind == "http" && skipVerify) Assert.Equal("passing", result.Status);
    }
}
