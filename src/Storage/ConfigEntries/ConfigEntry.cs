using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>A cluster-wide config entry, identified by kind and name (case-insensitive). Immutable.</summary>
public interface IConfigEntry
{
    /// <summary>One of <see cref="ConfigEntryKinds"/>, regardless of the entry's own <c>Kind</c> field.</summary>
    string EntryKind { get; }

    string Name { get; }

    SortedMap<string>? Meta { get; }

    ulong CreateIndex { get; }

    ulong ModifyIndex { get; }

    IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex);
}

public static class ConfigEntryKinds
{
    public const string ServiceDefaults = "service-defaults";
    public const string ProxyDefaults = "proxy-defaults";
    public const string ServiceRouter = "service-router";
    public const string ServiceSplitter = "service-splitter";
    public const string ServiceResolver = "service-resolver";
    public const string IngressGateway = "ingress-gateway";
    public const string TerminatingGateway = "terminating-gateway";
    public const string ServiceIntentions = "service-intentions";
    public const string Mesh = "mesh";
    public const string ApiGateway = "api-gateway";
    public const string HttpRoute = "http-route";
    public const string TcpRoute = "tcp-route";
    public const string InlineCertificate = "inline-certificate";
    public const string FileSystemCertificate = "file-system-certificate";
    public const string JwtProvider = "jwt-provider";
    public const string ExportedServices = "exported-services";

    /// <summary>The kinds of Consul 1.10, which every agent and server can decode.</summary>
    public static IReadOnlyList<string> Original { get; } =
    [
        ServiceDefaults, ProxyDefaults, ServiceRouter, ServiceSplitter, ServiceResolver, IngressGateway, TerminatingGateway,
        ServiceIntentions, Mesh,
    ];

    /// <summary>The kinds that later Consul versions added. They need state level 1.</summary>
    public static IReadOnlyList<string> Newer { get; } =
        [ApiGateway, HttpRoute, TcpRoute, InlineCertificate, FileSystemCertificate, JwtProvider, ExportedServices];

    public static IReadOnlyList<string> All { get; } = [.. Original, .. Newer];

    /// <summary>The kinds that secondary datacenters replicate from the primary datacenter.</summary>
    public static IReadOnlyList<string> Replicated { get; } = [.. All.Where(static kind => kind != ExportedServices)];

    /// <summary>The name of the only proxy-defaults entry that takes effect.</summary>
    public const string Global = "global";

    /// <summary>Matches every service when used as a service name.</summary>
    public const string Wildcard = "*";
}
