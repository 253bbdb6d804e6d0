using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Extensions;

/// <summary>Opens a connection to the agent. It loads the TLS files each time, so renewed certificates take effect.</summary>
internal static class AgentDialer
{
    public static async ValueTask<Stream> ConnectAsync(AgentSettings settings, CancellationToken cancellation)
    {
        SslClientAuthenticationOptions? tls = settings.UsesTls ? CreateTlsOptions(settings) : null;
        Socket socket = settings.SocketPath is null
            ? new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            EndPoint endPoint = settings.SocketPath is { } path
                ? new UnixDomainSocketEndPoint(path)
                : new DnsEndPoint(settings.Address.IdnHost, settings.Address.Port);
            await socket.ConnectAsync(endPoint, cancellation).ConfigureAwait(false);
            var plain = new NetworkStream(socket, ownsSocket: true);
            if (tls is null) return plain;
            var secured = new SslStream(plain);
            await secured.AuthenticateAsClientAsync(tls, cancellation).ConfigureAwait(false);
            return secured;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static SslClientAuthenticationOptions CreateTlsOptions(AgentSettings settings)
    {
        var options = new SslClientAuthenticationOptions { TargetHost = settings.TlsServerName ?? settings.Address.IdnHost };
        if (!settings.VerifiesCertificate)
        {
#pragma warning disable CA5359 // The application has disabled verification.
            options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        }
        else
        {
            options.CertificateChainPolicy = CreateChainPolicy(settings);
            options.RemoteCertificateValidationCallback = VerifyCertificate;
        }

        if (settings is { ClientCertificateFile: { } certificate, ClientKeyFile: { } key })
            options.ClientCertificateContext = LoadClientCertificate(certificate, key);
        return options;
    }

    private static X509ChainPolicy CreateChainPolicy(AgentSettings settings)
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck };
        if ((settings.CaFile ?? settings.CaPath) is not { } location) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        X509Certificate2Collection roots = policy.CustomTrustStore;
        foreach (string file in settings.CaFile is null ? Directory.GetFiles(location) : [location]) roots.ImportFromPemFile(file);
        return roots.Count > 0 ? policy : throw new CryptographicException($"{location} contains no CA certificate in PEM format.");
    }

    /// <exception cref="AuthenticationException">The certificate is rejected. Returning false would hide the reason.</exception>
    private static bool VerifyCertificate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (chain is null) return false;
        if (errors == SslPolicyErrors.None) return true;
        IEnumerable<string> details = chain.ChainStatus.Select(static status => $", {status.Status}");
        throw new AuthenticationException($"The agent's certificate chain is invalid: {errors}{string.Concat(details)}.");
    }

    private static SslStreamCertificateContext LoadClientCertificate(string certificateFile, string keyFile)
    {
        try
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(certificateFile);
            var leaf = X509Certificate2.CreateFromPemFile(certificateFile, keyFile);
            // Windows cannot use an ephemeral key for TLS.
            if (OperatingSystem.IsWindows()) leaf = X509CertificateLoader.LoadPkcs12(leaf.Export(X509ContentType.Pkcs12), password: null);
            return SslStreamCertificateContext.Create(leaf, chain, offline: true);
        }
        catch (Exception ex) when (ex is CryptographicException or ArgumentException)
        {
            throw new CryptographicException($"The client certificate {certificateFile} cannot be used with the key {keyFile}.", ex);
        }
    }
}
