namespace Consul.Fast.Daemon.Pki;

/// <summary>
/// A kind of credential that expires. <c>doctor</c>, the logs and the gauges take their values from this list, and a test requires an alert
/// rule with the same threshold for each gauge.
/// </summary>
/// <param name="Gauge">Reports the seconds until the first credential of this kind expires; empty if no agent holds one.</param>
/// <param name="NoticeDays">How long before its expiry a credential is reported; 0 if it renews itself.</param>
/// <param name="Remedy">The command that replaces it, without the program's name.</param>
internal sealed record ExpiryKind(string Gauge, int NoticeDays, string Remedy)
{
    /// <summary>The CAs and intermediates of the agents' certificates.</summary>
    public static readonly ExpiryKind AgentCa = new("members.tls.ca.expiry", 90, "init rotate-ca");

    /// <summary>Any agent's certificate. One that renews itself is also reported when its renewal is overdue.</summary>
    public static readonly ExpiryKind AgentCertificate = new("members.tls.cert.expiry", 0, "init renew");

    /// <summary>An agent's certificate that the operator renews.</summary>
    public static readonly ExpiryKind ManualCertificate = new("members.tls.manual_cert.expiry", 28, "tls cert renew");

    /// <summary>The client certificate on the operator's workstation.</summary>
    public static readonly ExpiryKind OperatorCertificate = new("", 28, "init renew");

    public static readonly ExpiryKind MeshRoot = new("mesh.active-root-ca.expiry", 90, "connect ca rotate");

    public static readonly ExpiryKind MeshIntermediate = new("mesh.active-signing-ca.expiry", 0, "connect ca set-config");

    public static readonly ExpiryKind VaultToken = new("mesh.ca.vault.token.ttl", 0, "connect ca set-config");

    /// <summary>The certificate in an <c>inline-certificate</c> config entry.</summary>
    public static readonly ExpiryKind GatewayCertificate = new("mesh.gateway_cert.expiry", 28, "config write");

    public static IReadOnlyList<ExpiryKind> All { get; } =
        [AgentCa, AgentCertificate, ManualCertificate, OperatorCertificate, MeshRoot, MeshIntermediate, VaultToken, GatewayCertificate];

    public TimeSpan Notice => TimeSpan.FromDays(NoticeDays);
}
