using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.AutoJoin.Formats;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>The address of a Kubernetes API server and the credentials for it, from a kubeconfig or the pod's service account.</summary>
internal sealed class KubernetesAccess : IDisposable
{
    private readonly CloudLookup _lookup;
    private readonly X509Certificate2Collection _certificates = [];

    private KubernetesAccess(CloudLookup lookup) => _lookup = lookup;

    public string Server { get; private set; } = "";

    /// <summary>The bearer token; empty if there is none.</summary>
    public string Token { get; private set; } = "";

    public ProbeTls Tls { get; private set; } = new("", SkipVerify: false);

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

    public void Dispose()
    {
        foreach (X509Certificate2 certificate in _certificates) certificate.Dispose();
    }

    private async Task ConfigureAsync()
    {
        Section cluster, user;
        try
        {
            (cluster, user) = SelectContext(await ReadKubeconfigsAsync().ConfigureAwait(false));
        }
        catch (DiscoveryException ex)
        {
            if (_lookup.GetVariable("KUBERNETES_SERVICE_HOST") is not { } host)
                throw new DiscoveryException($"cannot load the kubeconfig ({ex.Message}), and KUBERNETES_SERVICE_HOST is not set");
            await UseServiceAccountAsync(host).ConfigureAwait(false);
            return;
        }

        await UseKubeconfigAsync(cluster, user).ConfigureAwait(false);
    }

    private async Task UseServiceAccountAsync(string host)
    {
        string port = _lookup.GetVariable("KUBERNETES_SERVICE_PORT") ?? throw new DiscoveryException("KUBERNETES_SERVICE_PORT is not set");
        if (host.Contains('/', StringComparison.Ordinal)) throw new DiscoveryException("KUBERNETES_SERVICE_HOST is not a host");
        if (host.Contains(':', StringComparison.Ordinal)) host = $"[{host}]";
        Server = CloudLookup.ToBaseUrl("KUBERNETES_SERVICE_HOST with KUBERNETES_SERVICE_PORT", $"https://{host}:{port}");
        string folder = GetServiceAccountFolder(_lookup);
        Token = await _lookup.ReadTokenAsync("the service account's token", Path.Combine(folder, "token")).ConfigureAwait(false);
        const string Ca = "the service account's ca.crt";
        string pem = await _lookup.ReadFileAsync(Ca, Path.Combine(folder, "ca.crt")).ConfigureAwait(false);
        Tls = Tls with { CaCertificates = Import(Ca, pem) };
    }

    private async Task UseKubeconfigAsync(Section cluster, Section user)
    {
        if (!user.Node["exec"].IsEmpty || !user.Node["auth-provider"].IsEmpty)
            throw new DiscoveryException("the kubeconfig's user has exec or auth-provider; use a token or a client certificate instead");
        Server = CloudLookup.ToBaseUrl("the kubeconfig's server", cluster.Node["server"].Text);
        Token = user.GetPath("tokenFile") is { } file
            ? await _lookup.ReadTokenAsync("tokenFile", file).ConfigureAwait(false) : user.Node["token"].Text;
        string? authority = await ReadPemAsync(cluster, "certificate-authority").ConfigureAwait(false);
        string? certificate = await ReadPemAsync(user, "client-certificate").ConfigureAwait(false);
        string? key = await ReadPemAsync(user, "client-key").ConfigureAwait(false);
        Tls = new ProbeTls(cluster.Node["tls-server-name"].Text, SkipVerify: cluster.Node["insecure-skip-tls-verify"].Text == "true")
        {
            CaCertificates = authority is null ? null : Import("certificate-authority", authority),
            ClientCertificate = certificate is null && key is null ? null : CreateIdentity(certificate ?? "", key ?? ""),
        };
    }

    /// <summary><c>KUBECONFIG</c> may list several files, of which the missing ones are ignored.</summary>
    private async Task<List<Section>> ReadKubeconfigsAsync()
    {
        string?[] paths = _lookup.GetSetting("kubeconfig") is { } named ? [named]
            : _lookup.GetVariable("KUBECONFIG") is { } list ? [.. list.Split(':')] : [_lookup.GetHomePath(".kube/config")];
        List<Section> files = [];
        foreach (string? path in paths)
        {
            if (!await _lookup.FileExistsAsync(path).ConfigureAwait(false)) continue;
            string text = await _lookup.ReadFileAsync("the file", path!).ConfigureAwait(false);
            DataNode root = !text.TrimStart().StartsWith('{') ? YamlTree.Parse(text)
                : JsonTree.Parse(Encoding.UTF8.GetBytes(text)) ?? throw new DiscoveryException("invalid JSON");
            files.Add(new Section(root, Path.GetDirectoryName(Path.GetFullPath(path!))!));
        }

        return files.Count > 0 ? files : throw new DiscoveryException("no such file");
    }

    /// <summary>The first file that defines a name takes precedence.</summary>
    private static (Section Cluster, Section User) SelectContext(List<Section> files)
    {
        string current = files.Select(static file => file.Node["current-context"].Text).FirstOrDefault(static name => name.Length > 0)
            ?? throw new DiscoveryException("current-context is not set");
        DataNode context = Find("context", current).Node;
        return (Find("cluster", context["cluster"].Text),
            context["user"].IsEmpty ? new Section(new DataNode(""), "") : Find("user", context["user"].Text));

        Section Find(string kind, string name) => files
            .Select(file => file with { Node = file.Node[$"{kind}s"].Find("name", name) })
            .FirstOrDefault(static section => !section.Node.IsEmpty) is { } found
            ? found with { Node = found.Node[kind] } : throw new DiscoveryException($"the current {kind} is not defined");
    }

    private async Task<string?> ReadPemAsync(Section section, string key)
    {
        if (section.Node[$"{key}-data"].Text is not { Length: > 0 } data)
            return section.GetPath(key) is { } path ? await _lookup.ReadFileAsync(key, path).ConfigureAwait(false) : null;
        return JsonBase64.TryDecode(data.Replace(" ", "", StringComparison.Ordinal), out byte[] pem, out _)
            ? Encoding.UTF8.GetString(pem) : throw new DiscoveryException($"{key}-data is not valid base64");
    }

    private X509Certificate2Collection Import(string name, string pem)
    {
        X509Certificate2Collection imported = [];
        try
        {
            imported.ImportFromPem(pem);
        }
        catch (CryptographicException)
        {
            throw new DiscoveryException($"{name} contains an invalid certificate");
        }

        _certificates.AddRange(imported);
        return imported.Count > 0 ? imported : throw new DiscoveryException($"{name} contains no certificate");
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
        catch (Exception ex) when (ex is CryptographicException or ArgumentException)
        {
            throw new DiscoveryException("client-key is not the private key of client-certificate");
        }
    }

    /// <summary>A part of a kubeconfig, and the folder that its paths are relative to.</summary>
    private sealed record Section(DataNode Node, string Folder)
    {
        public string? GetPath(string key) => Node[key].Text is { Length: > 0 } path ? Path.Combine(Folder, path) : null;
    }
}
