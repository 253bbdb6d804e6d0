namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>The paths of the TLS files that an agent with <c>auto_renew</c> maintains in its data directory.</summary>
internal static class CredentialPaths
{
    public const string CaName = "ca.pem";

    /// <summary>Has the key too, so that the pair is replaced atomically.</summary>
    public const string CertificateName = "agent.pem";

    public static string GetDirectory(string dataDirectory) => Path.Combine(dataDirectory, "tls");

    public static string GetCa(string dataDirectory) => Path.Combine(GetDirectory(dataDirectory), CaName);

    public static string GetCertificate(string dataDirectory) => Path.Combine(GetDirectory(dataDirectory), CertificateName);
}
