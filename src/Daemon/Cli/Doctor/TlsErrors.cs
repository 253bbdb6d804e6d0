using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Pki;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Recognizes TLS errors, which Consul and Consul.Fast word alike, and explains their usual cause.</summary>
internal static class TlsErrors
{
    /// <summary>Returns the advice for a failed connection between two agents, or null if TLS is not the cause.</summary>
    public static string? ExplainBetweenAgents(string error) =>
        !IsTls(error) ? null
        : IsOutsideValidity(error) ? "The server's certificate or its CA has expired, or a clock is wrong"
        : IsUnknownCa(error) ? "The agents trust different CAs; compare their ca_file"
        : IsWrongName(error) ? "The server's certificate must contain the name server.DATACENTER.DOMAIN; check its cert_file"
        : "The server may reject the caller's certificate; compare their TLS settings, and read the server's log";

    /// <summary>Returns the finding for a failed connection from <c>doctor</c> to the agent, or null if TLS is not the cause.</summary>
    public static Finding? DiagnoseAgentConnection(string error, Remedies remedies)
    {
        if (IsCaExpired(error))
        {
            return Create(
                "the CA has expired, so TLS connections fail. Rotate it, or set -ca-file or CONSUL_CACERT to the CA that replaced it",
                remedies.FormatLocal(ExpiryKind.AgentCa.Remedy));
        }

        if (IsCertificateExpired(error))
        {
            return Create(
                "the agent's certificate has expired. Renew it; if the cluster was not created by init, do that in your own PKI. "
                + $"First check this host's clock, which reads {DateTime.UtcNow:u}. "
                + "To check the other certificates, run doctor on the agent's host, against its plain HTTP port",
                remedies.FormatLocal($"{ExpiryKind.AgentCertificate.Remedy} NAME"));
        }

        if (IsOutsideValidity(error)) return Create("the agent's certificate is not valid yet. Compare this host's clock with the agent's");
        if (IsUnknownCa(error))
            return Create("the agent's certificate is from an unknown CA. Set -ca-file or CONSUL_CACERT to the cluster's CA");
        if (IsWrongName(error))
        {
            return Create(
                "the agent's certificate is not valid for this address. Use a name that it contains, or set -tls-server-name. "
                + "If a host from init has moved, create a certificate for its new address",
                remedies.FormatLocal("init renew -address=IP NAME"));
        }

        if (IsPlainRequest(error)) return Create("the agent's port requires TLS. Start its address with https://");
        if (!IsTls(error) && !ConcernsClientCertificate(error)) return null;
        return Create(
            "the TLS handshake with the agent fails. Check that the port serves HTTPS, and that -client-cert and -client-key are "
            + "set to a valid certificate if the agent requires one");

        static Finding Create(string message, string remedy = "") => new(Areas.Certificates, Severity.Cause, message, remedy);
    }

    public static bool IsTls(string error) =>
        error.Contains("x509: ", StringComparison.Ordinal) || error.Contains("tls: ", StringComparison.Ordinal);

    private static bool IsWrongName(string error) => error.Contains("certificate is valid for", StringComparison.Ordinal)
        || error.Contains("not valid for any names", StringComparison.Ordinal)
        || error.Contains("doesn't contain any IP SANs", StringComparison.Ordinal);

    private static bool IsCaExpired(string error) => error.Contains(ClientTls.CaExpired, StringComparison.Ordinal);

    private static bool IsCertificateExpired(string error) => error.Contains(ClientTls.CertificateExpired, StringComparison.Ordinal);

    private static bool IsOutsideValidity(string error) => error.Contains("has expired or is not yet valid", StringComparison.Ordinal);

    private static bool IsUnknownCa(string error) => error.Contains("signed by unknown authority", StringComparison.Ordinal);

    private static bool IsPlainRequest(string error) => error.Contains("HTTP request to an HTTPS server", StringComparison.Ordinal);

    private static bool ConcernsClientCertificate(string error) => error.Contains("client certificate", StringComparison.Ordinal);
}
