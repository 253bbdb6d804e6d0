namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>The names that cluster peers use for each other.</summary>
internal static class PeeringNames
{
    private const int MaxLength = 63;

    /// <summary>Returns the DNS name that a dialer sends as SNI, and expects in the certificate of the acceptor's servers.</summary>
    public static string ServerName(string datacenter, string trustDomain) => $"server.{datacenter}.peering.{trustDomain}";

    /// <summary>Returns the SNI with which a peer connects to a service of the given trust domain.</summary>
    /// <param name="peer">The exporter's name of the peering.</param>
    public static string ExportedSni(string service, string peer, string trustDomain) =>
        $"{service}.default.default.{peer}.external.{trustDomain}";

    /// <summary>Returns the error for the name of a peering, or null. The name is a label in DNS queries and in SNIs.</summary>
    public static string? Check(string name) =>
        name is { Length: > 0 and <= MaxLength } and not (['-', ..] or [.., '-'])
        && name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')
            ? null
            : $"{name} is not a valid peer name: a valid peering name must consist of lower case alphanumeric characters or '-', and must "
                + "start and end with an alphanumeric character" + (name.Length > MaxLength ? $" (at most {MaxLength} characters)" : "");
}
