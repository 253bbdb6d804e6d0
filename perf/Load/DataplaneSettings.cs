using System.Buffers.Text;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Consul.Fast.Perf.Load;

/// <summary>The addresses and credentials that all simulated dataplanes share. Thread safe.</summary>
internal sealed class DataplaneSettings : IDisposable
{
    private readonly Lock _gate = new();
    private readonly ECDsa _loginKey = ECDsa.Create();
    private readonly X509Certificate2 _ca;

    public DataplaneSettings(LoadOptions options)
    {
        (Servers, Port) = (options.Servers, options.Port);
        _loginKey.ImportFromPem(File.ReadAllText(options.Tls!.KeyFile));
        _ca = X509CertificateLoader.LoadCertificateFromFile(options.Tls.CaFile);
    }

    public IReadOnlyList<string> Servers { get; }

    public int Port { get; }

    public SslClientAuthenticationOptions CreateTlsOptions() => new()
    {
        TargetHost = "server.dc1.consul",
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        // Real dataplanes are separate processes, so none can resume another's session.
        AllowTlsResume = false,
        CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { _ca },
            RevocationMode = X509RevocationMode.NoCheck,
        },
    };

    /// <summary>Returns a JWT whose subject is the service.</summary>
    public string CreateBearerToken(string service)
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string content = $"{Encode("""{"alg":"ES256"}""")}.{Encode($$"""{"sub":"{{service}}","nbf":{{now}},"exp":{{now + 3600}}}""")}";
        lock (_gate)
            return $"{content}.{Base64Url.EncodeToString(_loginKey.SignData(Encoding.ASCII.GetBytes(content), HashAlgorithmName.SHA256))}";

        static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
    }

    public void Dispose()
    {
        _loginKey.Dispose();
        _ca.Dispose();
    }
}
