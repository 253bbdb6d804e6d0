using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>The proxied service's leaf certificate and the CA roots, kept current by blocking queries to the agent. Thread safe.</summary>
internal sealed class MeshIdentity(ConsulClient client, string service, ILogger logger)
{
    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile SslStreamCertificateContext? _certificate;
    private volatile X509Certificate2Collection? _roots;

    /// <summary>Completes once both the leaf certificate and the roots are available.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Watches the leaf certificate and the roots until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) => Task.WhenAll(
        FollowAsync($"/v1/agent/connect/ca/leaf/{QueryText.EscapePath(service)}", TakeLeaf, cancellation),
        FollowAsync("/v1/agent/connect/ca/roots", TakeRoots, cancellation));

    /// <summary>Returns the TLS options for an inbound connection.</summary>
    public SslServerAuthenticationOptions ForServer(MeshPeer peer) => new()
    {
        ServerCertificateContext = _certificate,
        ClientCertificateRequired = true,
        CertificateChainPolicy = Policy("1.3.6.1.5.5.7.3.2"),
        EnabledSslProtocols = PlatformTls.Restrict(SslProtocols.Tls12 | SslProtocols.Tls13),
        RemoteCertificateValidationCallback = peer.Verify,
        AllowTlsResume = false,
        AllowRenegotiation = false,
    };

    /// <summary>Returns the TLS options for an outbound connection.</summary>
    public SslClientAuthenticationOptions ForClient(MeshPeer peer) => new()
    {
        TargetHost = "",
        ClientCertificateContext = _certificate,
        CertificateChainPolicy = Policy("1.3.6.1.5.5.7.3.1"),
        EnabledSslProtocols = PlatformTls.Restrict(SslProtocols.Tls12 | SslProtocols.Tls13),
        RemoteCertificateValidationCallback = peer.Verify,
        AllowTlsResume = false,
    };

    private X509ChainPolicy Policy(string use)
    {
        X509ChainPolicy policy = ChainPolicies.Create(_roots!);
        policy.ApplicationPolicy.Add(new Oid(use));
        return policy;
    }

    private string TakeLeaf(JsonElement leaf)
    {
        string pem = leaf.Text("CertPEM");
        var others = new X509Certificate2Collection();
        others.ImportFromPem(pem);
        others.RemoveAt(0);
        var own = X509Certificate2.CreateFromPem(pem, leaf.Text("PrivateKeyPEM"));
        _certificate = PlatformTls.CreateContext(own, others);
        return leaf.Text("ServiceURI");
    }

    private string TakeRoots(JsonElement response)
    {
        var roots = new X509Certificate2Collection();
        foreach (JsonElement root in response.Items("Roots")) roots.ImportFromPem(root.Text("RootCert"));
        _roots = roots;
        return string.Join(", ", roots.Select(static root => root.GetNameInfo(X509NameType.SimpleName, forIssuer: false)));
    }

    private async Task FollowAsync(string path, Func<JsonElement, string> take, CancellationToken cancellation)
    {
        var loop = new QueryLoop(s_backoff, TimeProvider.System, cancellation);
        ulong index = 0;
        while (await loop.NextAsync())
        {
            string error;
            try
            {
                Reply reply = await client.GetAsync(path, new QueryText().AddIf(index > 0, "index", $"{index}"), cancellation);
                if (reply.TryRead(take, out string? taken, out error))
                {
                    if (reply.Index != index) ProxyLog.Identity(logger, taken);
                    loop.Pace(hasChanged: reply.Index != index);
                    loop.ResetBackoff();
                    index = reply.Index;
                    if (_certificate is not null && _roots is not null) _ready.TrySetResult();
                    continue;
                }
            }
            catch (CryptographicException ex)
            {
                error = ex.Message;
            }
            catch (OperationCanceledException)
            {
                return;
            }

            ProxyLog.NotFollowed(logger, path, error);
            index = 0;
            loop.Fail();
        }
    }
}
