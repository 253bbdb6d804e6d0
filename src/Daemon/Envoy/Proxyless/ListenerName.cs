using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Envoy.Proxyless;

/// <summary>What a gRPC client dials after <c>xds:///</c>: a service name or a DNS name of a service, with an optional port.</summary>
/// <param name="Tag">Empty if instances are not selected by tag.</param>
/// <param name="Connect">Whether the client uses mutual TLS with the service's proxies and Connect-native instances.</param>
internal sealed record ListenerName(string Service, string Datacenter, string Tag = "", bool Connect = false)
{
    private const int MaxLength = 512;

    /// <returns>Null if the name is malformed.</returns>
    public static ListenerName? Parse(string name, MeshAgent agent)
    {
        if (name.Length > MaxLength || name.Any(static c => c == ClusterName.Separator || char.IsControl(c))) return null;
        int colon = name.LastIndexOf(':');
        if (colon >= 0 && colon < name.Length - 1 && !name.AsSpan(colon + 1).ContainsAnyExceptInRange('0', '9')) name = name[..colon];

        // One domain may be a suffix of the other, so the longer match takes precedence.
        string? prefix = new[] { agent.Domain, agent.AltDomain }.Select(domain => RemoveDomain(name, domain))
            .MinBy(static rest => rest?.Length);
        if (prefix is null) return name.Length == 0 ? null : new ListenerName(name, agent.Datacenter);

        string[] labels = prefix.Split('.');
        if (labels.Contains("")) return null;
        return FromLabels(labels, agent.Datacenter) ?? FromLabels(labels[..^1], labels[^1].ToLowerInvariant());
    }

    private static string? RemoveDomain(string name, string domain)
    {
        string suffix = $".{domain.TrimEnd('.')}";
        if (name.EndsWith('.')) name = name[..^1];
        return suffix.Length > 1 && name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase) ? name[..^suffix.Length] : null;
    }

    private static ListenerName? FromLabels(string[] labels, string datacenter) => labels switch
    {
        [.. var tag, string service, string kind] when kind.Equals("service", StringComparison.OrdinalIgnoreCase) =>
            new ListenerName(service, datacenter, string.Join('.', tag)),
        [string service, string kind] when kind.Equals("connect", StringComparison.OrdinalIgnoreCase) =>
            new ListenerName(service, datacenter, Connect: true),
        _ => null,
    };
}
