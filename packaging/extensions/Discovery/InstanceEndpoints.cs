using System.Globalization;
using System.Net;

namespace Consul.Fast.Extensions;

/// <summary>The listeners of a healthy instance, and how a registration describes them in its metadata.</summary>
/// <param name="Host">An IP address or a host name.</param>
/// <param name="Port">The registered port, whose scheme is unknown.</param>
/// <param name="Ports">The ports by their metadata keys. The key of a named port or a tag has an empty scheme.</param>
/// <param name="UsesLocalhost">Whether the instance's certificate is for <c>localhost</c>, as the SDK's development certificate is.</param>
internal sealed record InstanceEndpoints(string Host, int Port, IReadOnlyDictionary<string, int> Ports, bool UsesLocalhost)
{
    public const string CertificateKey = "certificate-host", Localhost = "localhost";
    private const string KeyPrefix = "endpoint-";

    /// <summary>Returns a key such as <c>endpoint-https</c>, or <c>endpoint-https-admin</c> for a named listener.</summary>
    public static string GetKey(string scheme, string? name) => (KeyPrefix + scheme + (name is null ? "" : $"-{name}")).ToLowerInvariant();

    /// <returns>Null for an instance that has no port or no valid host, such as one on a Unix socket.</returns>
    public static InstanceEndpoints? Create(HealthInstance instance)
    {
        HealthService service = instance.Service;
        string host = string.IsNullOrEmpty(service.Address) ? instance.Node.Address : service.Address;
        if (!IsPort(service.Port) || Uri.CheckHostName(host) == UriHostNameType.Unknown) return null;

        var ports = new Dictionary<string, int>();
        foreach (string tag in service.Tags ?? []) ports[GetKey("", tag)] = service.Port;
        foreach (NamedPort named in (service.Ports ?? []).Where(static each => IsPort(each.Port)))
            ports[GetKey("", named.Name)] = named.Port;
        foreach ((string key, string value) in service.Meta ?? [])
        {
            if (key.StartsWith(KeyPrefix, StringComparison.Ordinal) && int.TryParse(value, CultureInfo.InvariantCulture, out int port)
                && IsPort(port))
            {
                ports[key] = port;
            }
        }

        // Any other name would let an instance choose the certificate by which it is verified.
        bool usesLocalhost = service.Meta?.GetValueOrDefault(CertificateKey) == Localhost
            && IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address);
        return new InstanceEndpoints(host, service.Port, ports, usesLocalhost);
    }

    /// <summary>Returns the port of a listener that is known to have the scheme, or null.</summary>
    /// <param name="scheme">The scheme.</param>
    /// <param name="name">A listener's name, or a tag, which selects the default listeners.</param>
    public int? FindPort(string scheme, string? name) => Find(scheme, name == scheme ? null : name)
        ?? (name is not null && Find("", name) == Port ? Find(scheme, name: null) : null);

    /// <summary>Returns the port for a name if nothing says which scheme it has, or null.</summary>
    public int? FindPortWithoutScheme(string? name) => (name is null ? Port : Find("", name)) is { } port
        && port != Find(Uri.UriSchemeHttp, name: null) && port != Find(Uri.UriSchemeHttps, name: null) ? port : null;

    public bool Equals(InstanceEndpoints? other) =>
        other is not null && (Host, Port, UsesLocalhost) == (other.Host, other.Port, other.UsesLocalhost)
        && Ports.Count == other.Ports.Count && Ports.All(other.Ports.Contains);

    public override int GetHashCode() => HashCode.Combine(Host, Port);

    private static bool IsPort(int port) => port is > 0 and <= IPEndPoint.MaxPort;

    private int? Find(string scheme, string? name) => Ports.TryGetValue(GetKey(scheme, name), out int port) ? port : null;
}
