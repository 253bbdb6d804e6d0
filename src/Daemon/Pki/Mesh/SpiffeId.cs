using System.Globalization;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>
/// The identity in a Connect certificate: a service, a mesh gateway, an agent, a server, or the signing CA. It is encoded as a URI SAN,
/// with the trust domain as the host and the rest as the path.
/// </summary>
public abstract record SpiffeId
{
    public const string Scheme = "spiffe";

    /// <summary>The trust domain, as written in the URI. Case insensitive.</summary>
    public abstract string Host { get; }

    /// <summary>The unescaped path, with a leading slash.</summary>
    protected abstract string Path { get; }

    /// <summary>Returns the URI.</summary>
    public sealed override string ToString() => $"{Scheme}://{Host}{UriPath.Escape(Path)}";

    /// <summary>Parses a SPIFFE URI. Error messages match Consul's.</summary>
    public static bool TryParse(string uri, out SpiffeId? id, out string? error) => SpiffeParser.TryParse(uri, out id, out error);

    /// <summary>Returns whether the ID is in the given trust domain.</summary>
    public bool IsOfDomain(string trustDomain) => Host.Equals(trustDomain, StringComparison.OrdinalIgnoreCase);
}

/// <summary>The identity shared by all instances of a service and their proxies.</summary>
public sealed record SpiffeService(string TrustDomain, string Namespace, string Datacenter, string Service) : SpiffeId
{
    public const string DefaultNamespace = "default";

    public SpiffeService(string trustDomain, string datacenter, string service)
        : this(trustDomain, DefaultNamespace, datacenter, service)
    {
    }

    public override string Host => TrustDomain;

    protected override string Path => string.Create(CultureInfo.InvariantCulture, $"/ns/{Namespace}/dc/{Datacenter}/svc/{Service}");

    /// <summary>Returns whether both IDs name the same service, ignoring the trust domain as proxies do.</summary>
    public bool IsSameService(SpiffeService other) => Path.Equals(other.Path, StringComparison.OrdinalIgnoreCase);
}

/// <summary>The identity of a node's agent.</summary>
public sealed record SpiffeAgent(string TrustDomain, string Datacenter, string Node) : SpiffeId
{
    public override string Host => TrustDomain;

    protected override string Path => string.Create(CultureInfo.InvariantCulture, $"/agent/client/dc/{Datacenter}/id/{Node}");
}

/// <summary>The identity shared by the mesh gateways of a datacenter, with which they terminate connections from cluster peers.</summary>
public sealed record SpiffeMeshGateway(string TrustDomain, string Datacenter) : SpiffeId
{
    public override string Host => TrustDomain;

    protected override string Path => "/gateway/mesh/dc/" + Datacenter;
}

/// <summary>The identity shared by the servers of a datacenter, which they present to cluster peers.</summary>
public sealed record SpiffeServer(string TrustDomain, string Datacenter) : SpiffeId
{
    public override string Host => TrustDomain;

    protected override string Path => "/agent/server/dc/" + Datacenter;
}

/// <summary>The identity of a cluster's CA, used by its roots and intermediates.</summary>
public sealed record SpiffeSigning(string ClusterId, string Domain) : SpiffeId
{
    /// <summary>The last label of every trust domain, regardless of the configured DNS domain.</summary>
    public const string DefaultDomain = "consul";

    public SpiffeSigning(string clusterId)
        : this(clusterId, DefaultDomain)
    {
    }

    /// <summary>Empty until the cluster has an ID.</summary>
    public override string Host => ClusterId.Length == 0 ? "" : $"{ClusterId}.{Domain}".ToLowerInvariant();

    protected override string Path => "";
}
