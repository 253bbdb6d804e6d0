using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Net.Tests.Transport;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Net.Tests.Tls;

/// <summary>Checks that the issuer, OCSP and CRL URLs in certificates are never fetched.</summary>
public sealed class ChainPoliciesTests : IDisposable
{
    private readonly TestCa _ca = new();
    private readonly TestCa _missing;
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly ConcurrentQueue<string> _requests = [];

    public ChainPoliciesTests()
    {
        _missing = new TestCa("Missing", _ca);
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        _ = RespondAsync();
    }

    public void Dispose()
    {
        _listener.Dispose();
        _missing.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public async Task Urls_in_certificates_are_never_fetched()
    {
        using X509Certificate2 certificate = Addressed("ours");
        using TlsFiles files = TlsFiles.With(_ca, certificate);
        TlsSource tls = files.Load();
        X509ChainPolicy shared = ChainPolicies.ForSystem();
        for (int i = 0; i < 2; i++)
        {
            // First a cluster connection (both ends), then a client that trusts the system CAs.
            await MeetAsync(tls, stream => tls.ForDatacenter("dc1").RunAsync(stream, default).AsTask());
            await MeetAsync(tls, async stream =>
            {
                var options = new SslClientAuthenticationOptions { TargetHost = "localhost", CertificateChainPolicy = shared };
                await using var client = new SslStream(stream, leaveInnerStreamOpen: false, AnyCertificate);
                await client.AuthenticateAsClientAsync(options);
            });
        }

        Assert.Empty(shared.ExtraStore);
        Assert.Empty(shared.ApplicationPolicy);

        // Control: with its default policy the framework does fetch, which shows that this test can detect a fetch.
        using X509Certificate2 control = Addressed("control");
        using var chain = new X509Chain();
        await Task.Run(() => chain.Build(control)).WaitAsync(Until.Deadline);
        Assert.NotEmpty(_requests);
        Assert.All(_requests, static request => Assert.StartsWith("GET /control", request, StringComparison.Ordinal));
    }

    /// <summary>Issues a certificate whose issuer is available only from the URL in the certificate.</summary>
    private X509Certificate2 Addressed(string path)
    {
        string address = $"http://{_listener.LocalEndPoint}/{path}";
        return _missing.Issue(path, ["server.dc1.consul", "localhost"], more:
        [
            new X509AuthorityInformationAccessExtension([$"{address}/ocsp"], [$"{address}/issuer"]),
            CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([$"{address}/crl"]),
        ]);
    }

    private static bool AnyCertificate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        errors != SslPolicyErrors.RemoteCertificateNotAvailable;

    private static async Task MeetAsync(TlsSource server, Func<Stream, Task> client)
    {
        (Stream near, Stream far) = await LoopbackStreams.CreateAsync();
        Task<TlsOutcome> accepting = server.ForUpgrade().RunAsync(far, CancellationToken.None).AsTask();
        await client(near).WaitAsync(Until.Deadline);
        TlsOutcome outcome = await accepting.WaitAsync(Until.Deadline);
        Assert.NotNull(outcome.Stream);
        await outcome.Stream.DisposeAsync();
    }

    private async Task RespondAsync()
    {
        try
        {
            while (true)
            {
                using Socket socket = await _listener.AcceptAsync();
                byte[] request = new byte[1024];
                int count = await socket.ReceiveAsync(request.AsMemory());
                _requests.Enqueue(Encoding.ASCII.GetString(request, 0, count));
                await socket.SendAsync("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray());
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The listener was disposed at the end of the test.
        }
    }
}
