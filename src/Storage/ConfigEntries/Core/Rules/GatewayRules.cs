using System.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Validates ingress and terminating gateway entries. Each check returns the first error, or null.</summary>
internal static class GatewayRules
{
    private const int LabelLengthMax = 63;
    private const int NameLengthMax = 253;

    public static IngressGatewayConfigEntry Normalize(IngressGatewayConfigEntry entry) => entry with
    {
        Kind = ConfigEntryKinds.IngressGateway,
        Listeners = EntryLists.Convert(entry.Listeners, static listener => listener with
        {
            Protocol = listener.Protocol.Length == 0 ? Protocols.Tcp : listener.Protocol.ToLowerInvariant(),
        }),
    };

    public static string? Check(IngressGatewayConfigEntry entry)
    {
        if (MetaRules.Check(entry.Meta) is { } meta) return meta;
        if (IngressTlsRules.Check(entry.Tls) is { } tls) return tls;
        if (ProxySettingsRules.Check(entry.Defaults?.PassiveHealthCheck) is { } health) return $"Defaults: {health}";
        var ports = new HashSet<long>();
        foreach (IngressListener listener in entry.Listeners ?? [])
        {
            if (!ports.Add(listener.Port)) return $"port {listener.Port} declared on two listeners";
            if (Check(listener, entry.Tls.Enabled) is { } problem) return problem;
            if (CheckSettings(listener, entry.Tls) is { } error) return $"{error} (listener on port {listener.Port})";
        }

        return null;
    }

    public static string? Check(TerminatingGatewayConfigEntry entry)
    {
        if (MetaRules.Check(entry.Meta) is { } meta) return meta;
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (LinkedService service in entry.Services ?? [])
        {
            if (service.Name.Length == 0) return "Service name cannot be blank.";
            string name = GoText.Quote(service.Name);
            if (!seen.Add(service.Name)) return $"Service {name} was specified more than once within a namespace";
            bool isClient = service.CertFile.Length + service.KeyFile.Length > 0;
            if (isClient && HttpMatchRules.CountNonEmpty(service.CaFile, service.CertFile, service.KeyFile) < 3)
                return $"Service {name} must have a CertFile, CAFile, and KeyFile specified for TLS origination";
        }

        return null;
    }

    private static string? Check(IngressListener listener, bool isTls)
    {
        string location = $"(listener on port {listener.Port})";
        bool isTcp = listener.Protocol == Protocols.Tcp;
        if (!isTcp && !Protocols.IsHttpLike(listener.Protocol))
            return $"protocol must be 'tcp', 'http', 'http2', or 'grpc'. '{listener.Protocol}' is an unsupported protocol";
        if (listener.Services is not { Count: > 0 } services) return $"No service declared for listener with port {listener.Port}";
        if (isTcp && services.Count > 1)
            return $"Multiple services per listener are only supported for L7 protocols, 'http', 'grpc' and 'http2' {location}";
        var hosts = new HashSet<string>(StringComparer.Ordinal);
        foreach (IngressService service in services)
        {
            bool isForAll = service.Name == ConfigEntryKinds.Wildcard;
            bool hasHosts = service.Hosts is { Count: > 0 };
            if (isTcp && isForAll) return $"Wildcard service name is only valid for protocol = 'http' {location}";
            if (isTcp && hasHosts) return $"Associating hosts to a service is not supported for the {Protocols.Tcp} protocol {location}";
            if (service.Name.Length == 0) return $"Service name cannot be blank {location}";
            if (isForAll && hasHosts) return $"Associating hosts to a wildcard service is not supported {location}";
            foreach (string host in service.Hosts ?? [])
            {
                if (!hosts.Add(host)) return $"Hosts must be unique within a specific listener {location}";
                if (CheckHost(host, isTls) is { } error) return error;
            }
        }

        return null;
    }

    private static string? CheckSettings(IngressListener listener, GatewayTlsConfig gateway)
    {
        if (listener.Tls is { } own && IngressTlsRules.Check(own, gateway) is { } tls) return tls;
        foreach (IngressService service in listener.Services ?? [])
        {
            string? error = listener.Protocol == Protocols.Tcp && (service.RequestHeaders ?? service.ResponseHeaders) is not null
                ? "RequestHeaders and ResponseHeaders need the protocol http, http2 or grpc"
                : IngressTlsRules.Check(service, listener, gateway) ?? ProxySettingsRules.Check(service.PassiveHealthCheck);
            if (error is not null) return $"service {GoText.Quote(service.Name)}: {error}";
        }

        return null;
    }

    private static string? CheckHost(string host, bool isTls)
    {
        if (host == ConfigEntryKinds.Wildcard)
        {
            return isTls
                ? "Host '*' is not allowed when TLS is enabled, all hosts must be valid DNS records to add as a DNSSAN" : null;
        }

        if (!IsDomainName(host)) return $"Host {GoText.Quote(host)} must be a valid DNS hostname";
        string rest = host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host;
        return rest.Contains('*', StringComparison.Ordinal)
            ? $"Host {GoText.Quote(host)} is not valid, a wildcard specifier is only allowed as the leftmost label" : null;
    }

    /// <summary>Returns whether a DNS label consists of lowercase letters, digits and inner dashes; its length is not checked.</summary>
    public static bool IsLabel(string label) => label is [not '-', ..] and [.., not '-']
        && label.All(static letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-');

    /// <summary>Returns whether the name has valid DNS label and total lengths; its characters are not checked.</summary>
    public static bool IsDomainName(string host)
    {
        if (host == ".") return true;
        string name = host.EndsWith('.') ? host[..^1] : host;
        return Encoding.UTF8.GetByteCount(name) <= NameLengthMax
            && name.Split('.').All(static label => label.Length > 0 && Encoding.UTF8.GetByteCount(label) <= LabelLengthMax);
    }
}
