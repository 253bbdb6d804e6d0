using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Jwt;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>The secrets, the public listener and the rules of a sidecar with dynamic updates; none for any other proxy.</summary>
/// <param name="RouteName">The name for the route configuration of an HTTP listener, which no upstream uses.</param>
internal sealed record DynamicResourcesQuery(string ProxyId, EnvoyVersion Version, string RouteName) : DerivedQuery<DynamicResources>
{
    public override DynamicResources? Compute(IMeshSnapshot snapshot)
    {
        if (snapshot.Get(new LocalProxyQuery(ProxyId)) is not { } registration) return null;
        if (ProxyContext.Load(snapshot, registration, Version) is not { } proxy) return null;
        if (!DynamicUpdates.IsEnabled(proxy)) return DynamicResources.None;

        string service = registration.Proxy.DestinationServiceName;
        var access = InboundAccess.Load(snapshot, service);
        if (snapshot.Get(new LeafQuery(service)) is not { } leaf || access is null) return null;
        if (JwtProviders.AreLoading(snapshot, access.Intentions)) return null;
        var listener = new PublicListener(proxy, leaf, access);
        return new DynamicResources(
            snapshot.Get(new RootsSecretQuery()), snapshot.Get(new LeafSecretQuery(service)),
            listener.IsDynamic && !UnsupportedSettings.Check(proxy).Inbound ? listener.CreateDynamic(RouteName) : null);
    }
}

/// <summary>The secret with the CA roots. There is none without a root, because Envoy would then accept any client certificate.</summary>
internal sealed record RootsSecretQuery : DerivedQuery<XdsResource>
{
    public override XdsResource? Compute(IMeshSnapshot snapshot) =>
        snapshot.Get(new RootsQuery()) is { } roots && roots.Roots.Any(static root => PemEncoding.TryFind(root.RootCert, out _))
            ? XdsResource.Create(
                ResourceType.Secret,
                new JsonObject { ["name"] = DynamicUpdates.RootsSecret, ["validation_context"] = TlsContexts.Trust(roots) })
                .WithAccess(PublicListener.DescribePart(AccessSummary.DenyAll, [.. roots.Roots.Select(static root => root.RootCert)]))
            : null;
}

/// <summary>
/// The secret with a service's certificate and key. There is none for an invalid pair: once Envoy has rejected a leaf, it also rejects the
/// listener that would close the connections of a denied source.
/// </summary>
internal sealed record LeafSecretQuery(string Service) : DerivedQuery<XdsResource>
{
    public override XdsResource? Compute(IMeshSnapshot snapshot)
    {
        if (snapshot.Get(new LeafQuery(Service)) is not { } leaf) return null;
        try
        {
            X509Certificate2.CreateFromPem(leaf.CertPem, leaf.PrivateKeyPem).Dispose();
        }
        catch (Exception ex) when (PemText.IsKeyError(ex))
        {
            snapshot.Warn($"withholding the certificate of {Service}, which is invalid or does not match its key: {ex.Message}");
            return null;
        }

        return XdsResource.Create(
            ResourceType.Secret, new JsonObject { ["name"] = DynamicUpdates.LeafSecret, ["tls_certificate"] = TlsContexts.Present(leaf) });
    }
}
