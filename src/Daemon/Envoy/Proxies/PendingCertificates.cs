using System.Text;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Sidecar;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Envoy.Proxies;

/// <summary>
/// A snapshot with a placeholder for every leaf certificate. It yields what a running proxy can be sent while it keeps the certificate from
/// its previous stream.
/// </summary>
internal sealed class PendingCertificates(IMeshSnapshot snapshot) : IMeshSnapshot
{
    private const string Placeholder = "(pending certificate)";
    private static readonly IssuedCert s_leaf = new() { CertPem = Placeholder, PrivateKeyPem = Placeholder };

    public MeshAgent Agent => snapshot.Agent;

    /// <summary>If a cluster or listener has the placeholder, withholds all of them and the routes, which depend on each other.</summary>
    public static ProxyResources Withhold(ProxyResources resources) =>
        !resources.Clusters.Items.Concat(resources.Listeners.Items).Any(HasPlaceholder) ? resources
        : new ProxyResources(ResourceSet.Empty, resources.Endpoints, ResourceSet.Empty, ResourceSet.Empty)
        {
            Dynamic = resources.Dynamic,
            IsPartial = true,
            Withheld = new ResourceSet(resources.Listeners.Items.Where(static listener => listener.Access is not null)),
        };

    public T? Get<T>(MeshQuery<T> query)
        where T : class => query switch
        {
            LeafQuery or GatewayLeafQuery => s_leaf as T,
            LeafSecretQuery => null,
            _ => snapshot.Get(query),
        };

    public bool IsRejected<T>(MeshQuery<T> query)
        where T : class => query is not (LeafQuery or GatewayLeafQuery) && snapshot.IsRejected(query);

    public void Warn(string message) => snapshot.Warn(message);

    private static bool HasPlaceholder(XdsResource resource) => resource.Encoded.IndexOf(Encoding.ASCII.GetBytes(Placeholder)) >= 0;
}
