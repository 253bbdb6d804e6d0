namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>
/// Validates the TLS blocks of an ingress gateway. A certificate may use the SDS cluster of an enclosing block. Each check returns the
/// first error, or null.
/// </summary>
internal static class IngressTlsRules
{
    private const string ClusterRequired = "TLS.SDS.ClusterName is required if CertResource is set";

    /// <param name="outer">The gateway's block when a listener's block is checked.</param>
    public static string? Check(GatewayTlsConfig tls, GatewayTlsConfig? outer = null) =>
        MeshRules.CheckTls("TLS", tls.MinVersion, tls.MaxVersion, tls.CipherSuites)
        ?? (HasCertificate(tls.Sds) && !HasCluster(tls.Sds) && !HasCluster(outer?.Sds) ? ClusterRequired : null);

    public static string? Check(IngressService service, IngressListener listener, GatewayTlsConfig gateway)
    {
        GatewayTlsSdsConfig? own = service.Tls?.Sds;
        if (!HasCertificate(own)) return null;
        if (service.Hosts is not { Count: > 0 }) return "Hosts is required if TLS.SDS.CertResource is set";
        return HasCluster(own) || HasCluster(listener.Tls?.Sds) || HasCluster(gateway.Sds) ? null : ClusterRequired;
    }

    private static bool HasCertificate(GatewayTlsSdsConfig? sds) => sds is { CertResource.Length: > 0 };

    private static bool HasCluster(GatewayTlsSdsConfig? sds) => sds is { ClusterName.Length: > 0 };
}
