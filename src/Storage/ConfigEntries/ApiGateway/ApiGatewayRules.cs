using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries.Core;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Normalizes and validates <c>api-gateway</c> entries.</summary>
internal static class ApiGatewayRules
{
    public static ApiGatewayConfigEntry Normalize(ApiGatewayConfigEntry entry) => entry with
    {
        Status = new(),
        Listeners = EntryLists.Convert(entry.Listeners, static listener => listener with
        {
            Protocol = listener.Protocol.ToLowerInvariant(),
            Tls = listener.Tls with
            {
                Certificates = EntryLists.WithDefaultKind(listener.Tls.Certificates, ConfigEntryKinds.InlineCertificate),
            },
            Override = null,
            Default = null,
        }),
    };

    public static string? Check(ApiGatewayConfigEntry entry)
    {
        if (entry.Listeners is not { Count: > 0 } listeners) return "Listeners: an API gateway needs at least one listener";
        var names = new HashSet<string>(StringComparer.Ordinal);
        var ports = new Dictionary<long, ApiGatewayListener>();
        return EntryLists.FirstError("Listeners", listeners, listener =>
        {
            if (Check(listener) is { } error) return error;
            if (!names.Add(listener.Name)) return $"another listener is also named {GoText.Quote(listener.Name)}";
            ports.TryAdd(listener.Port, listener);
            ApiGatewayListener first = ports[listener.Port];
            return first.Hostname == listener.Hostname && first.Protocol == listener.Protocol ? null
                : $"shares port {listener.Port} with listener {GoText.Quote(first.Name)}, so it needs the same Hostname and Protocol";
        });
    }

    private static string? Check(ApiGatewayListener listener)
    {
        if (!listener.Name.Split('.').All(GatewayRules.IsLabel))
            return $"Name {GoText.Quote(listener.Name)} must consist of lowercase letters, digits and inner dashes";
        if (listener.Protocol is not ("http" or "tcp")) return $"Protocol must be http or tcp, not {GoText.Quote(listener.Protocol)}";
        if (listener is { Protocol: "tcp", Hostname.Length: > 0 }) return "Hostname cannot be set on a tcp listener";
        if (listener.Port is < 1 or > ushort.MaxValue) return $"Port must be between 1 and 65535, not {listener.Port}";
        if (listener.Hostname.AsSpan(listener.Hostname.StartsWith("*.", StringComparison.Ordinal) ? 2 : 0).Contains('*'))
            return $"Hostname {GoText.Quote(listener.Hostname)} may have a wildcard only as its first label";
        ApiGatewayTls tls = listener.Tls;
        return EntryLists.FirstError("TLS.Certificates", tls.Certificates, CheckCertificate)
            ?? MeshRules.CheckTls("TLS", tls.MinVersion, tls.MaxVersion, tls.CipherSuites is { Count: > 0 } ciphers ? ciphers : null);
    }

    private static string? CheckCertificate(ResourceReference reference) => reference switch
    {
        { Kind: not (ConfigEntryKinds.InlineCertificate or ConfigEntryKinds.FileSystemCertificate) } =>
            $"Kind must be inline-certificate or file-system-certificate, not {GoText.Quote(reference.Kind)}",
        { Name: "" } => ConfigEntryRules.NameRequired,
        _ => null,
    };
}
