using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>The address of a Kubernetes API server and the credentials for it, from a kubeconfig or the pod's service account.</summary>
internal sealed class KubernetesAccess : IDisposable
{
    private readonly CloudLookup _lookup;
    private readonly X509Certificate2Collection _certificates = [];

    /// <summary>The server's base URL, with the headers and connection settings of every request.</summary>
    private CloudRequest _server = new("", "");

    private KubernetesAccess(CloudLookup lookup) => _lookup = lookup;

    public static string GetServiceAccountFolder(CloudLookup lookup) =>
        lookup.GetVariable(EnvironmentSource.ServiceAccountFolder) ?? "/var/run/secrets/kubernetes.io/serviceaccount";

    /// <summary>Reads all files again, because Kubernetes rotates tokens.</summary>
    public static async Task<KubernetesAccess> LoadAsync(CloudLookup lookup)
    {
        var access = new KubernetesAccess(lookup);
        try
        {
            await access.ConfigureAsync().ConfigureAwait(false);
            return access;
        }
        catch
        {
            access.Dispose();
            throw;
        }
    }

    public CloudRequest CreateRequest(string action, string path) => _server with { Action = action, Url = _server.Url + path };

    public void Dispose()
    {
        foreach (X509Certificate2 certificate in _certificates) certificate.Dispose();
    }

    /// <summary>As in Consul, a pod uses its service account if no kubeconfig can be loaded.</summary>
    private async Task ConfigureAsync()
    {
        string? host = _lookup.GetVariable("KUBERNETES_SERVICE_HOST");
        Kubeconfig? config = null;
        try
        {
            config = await Kubeconfig.LoadAsync(_lookup).ConfigureAwait(false);
        }
        catch (DiscoveryException ex)
        {
            if (host is null) throw CannotLoad(ex.Message);
            _lookup.Logger.KubeconfigIgnored(ex.Message);
        }

        if (config is not null) await UseKubeconfigAsync(config.Cluster, config.User).ConfigureAwait(false);
        else await UseServiceAccountAsync(host ?? throw CannotLoad("no such file")).ConfigureAwait(false);

        static DiscoveryException CannotLoad(string reason) =>
            new($"cannot load the kubeconfig ({reason}), and KUBERNETES_SERVICE_HOST is not set");
    }

    private async Task UseServiceAccountAsync(string host)
    {
        string port = _lookup.GetVariable("KUBERNETES_SERVICE_PORT") ?? throw new DiscoveryException("KUBERNETES_SERVICE_PORT is not set");
        if (host.Contains('/', StringComparison.Ordinal)) throw new DiscoveryException("KUBERNETES_SERVICE_HOST is not a host");
        if (host.Contains(':', StringComparison.Ordinal)) host = $"[{host}]";
        string url = CloudLookup.ToBaseUrl("KUBERNETES_SERVICE_HOST with KUBERNETES_SERVICE_PORT", $"https://{host}:{port}");
        string folder = GetServiceAccountFolder(_lookup);
        string token = await _lookup.ReadTokenAsync("the service account's token", Path.Combine(folder, "token")).ConfigureAwait(false);
        const string Ca = "the service account's ca.crt";
        string pem = await _lookup.ReadFileAsync(Ca, Path.Combine(folder, "ca.crt")).ConfigureAwait(false);
        _server = _server.WithBearer(token) with { Url = url, Tls = _server.Tls with { CaCertificates = Import(Ca, pem) } };
    }

    private async Task UseKubeconfigAsync(KubeconfigSection cluster, KubeconfigSection user)
    {
        if (!user["auth-provider"].IsEmpty)
            throw new DiscoveryException("auth-provider in the kubeconfig is not supported; use exec, a token or a client certificate");
        string server = cluster["server"].Text;
        string? authority = await cluster.ReadPemAsync(_lookup, "certificate-authority").ConfigureAwait(false);
        _server = _server with
        {
            Url = CloudLookup.ToBaseUrl(
                "the kubeconfig's server", server.Contains('/', StringComparison.Ordinal) ? server : $"https://{server}"),
            Proxy = ParseProxy(cluster["proxy-url"].Text),
            Tls = new ProbeTls(cluster["tls-server-name"].Text, SkipVerify: cluster["insecure-skip-tls-verify"].Boolean is true)
            {
                CaCertificates = authority is null ? null : Import("certificate-authority", authority),
            },
        };
        await AuthenticateAsync(user, () => KubernetesExecPlugin.GetCredentialsAsync(_lookup, user, cluster, authority))
            .ConfigureAwait(false);
        Impersonate(user);
    }

    /// <summary>As in kubectl, the plugin runs only if the user has no other credentials.</summary>
    private async Task AuthenticateAsync(KubeconfigSection user, Func<Task<DataNode>> runPlugin)
    {
        string token = user.GetPath("tokenFile") is { } file
            ? await _lookup.ReadTokenAsync("tokenFile", file).ConfigureAwait(false) : user["token"].Text;
        string certificate = await user.ReadPemAsync(_lookup, "client-certificate").ConfigureAwait(false) ?? "";
        string key = await user.ReadPemAsync(_lookup, "client-key").ConfigureAwait(false) ?? "";
        if (token.Length == 0 && !user["username"].IsEmpty)
        {
            byte[] pair = Encoding.UTF8.GetBytes($"{user["username"].Text}:{user["password"].Text}");
            _server = _server.WithHeader("Authorization", $"Basic {Convert.ToBase64String(pair)}");
        }
        else if ((token, certificate, key) is ("", "", "") && !user["exec"].IsEmpty)
        {
            DataNode status = await runPlugin().ConfigureAwait(false);
            (token, certificate, key) = (status["token"].Text, status["clientCertificateData"].Text, status["clientKeyData"].Text);
        }

        _server = _server.WithBearer(token);
        if ((certificate, key) is not ("", ""))
            _server = _server with { Tls = _server.Tls with { ClientCertificate = CreateIdentity(certificate, key) } };
    }

    private void Impersonate(KubeconfigSection user)
    {
        _server = _server.WithHeader("Impersonate-User", user["as"].Text).WithHeader("Impersonate-Uid", user["as-uid"].Text);
        foreach (DataNode group in user["as-groups"].Items) _server = _server.WithHeader("Impersonate-Group", group.Text);
        foreach (DataNode extra in user["as-user-extra"].Items)
        {
            foreach (DataNode value in extra.Items)
                _server = _server.WithHeader($"Impersonate-Extra-{Uri.EscapeDataString(extra.Name)}", value.Text);
        }
    }

    private static ProbeUrl? ParseProxy(string text) => text.Length == 0 ? null
        : ProbeUrl.TryParse(text, out ProbeUrl url, out _) && url is { Scheme: "http" or "https" or "socks5", HostName.Length: > 0 } ? url
        : throw new DiscoveryException("proxy-url in the kubeconfig is not a valid http, https or socks5 URL");

    private X509Certificate2Collection Import(string name, string pem)
    {
        X509Certificate2Collection imported = CloudLookup.ParseCertificates(name, pem);
        _certificates.AddRange(imported);
        return imported;
    }

    private SslStreamCertificateContext CreateIdentity(string certificate, string key)
    {
        X509Certificate2Collection issuers = Import("client-certificate", certificate);
        try
        {
            var identity = X509Certificate2.CreateFromPem(certificate, key);
            _certificates.Add(identity);
            return PlatformTls.CreateContext(identity, issuers);
        }
        catch (Exception ex) when (PemText.IsKeyError(ex))
        {
            throw new DiscoveryException("client-key is not the private key of client-certificate");
        }
    }
}
