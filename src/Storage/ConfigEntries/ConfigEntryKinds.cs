using System.Collections.Frozen;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The names and declarations of the config entry kinds. The lists have the order of the constants.</summary>
public static partial class ConfigEntryKinds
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
    public const string BoundApiGateway = "bound-api-gateway";

    /// <summary>The name of the only proxy-defaults entry that takes effect.</summary>
    public const string Global = "global";

    /// <summary>Matches every service when used as a service name.</summary>
    public const string Wildcard = "*";

    private static readonly ConfigEntryKind[] s_declared = Declare();

    private static readonly FrozenDictionary<string, ConfigEntryKind> s_byName =
        s_declared.ToFrozenDictionary(static kind => kind.Declaration.Kind, StringComparer.Ordinal);

    public static IReadOnlyList<string> All { get; } = ListKinds(static _ => true);

    /// <summary>The kinds of Consul 1.10, which every agent and server can decode.</summary>
    public static IReadOnlyList<string> Original { get; } = ListKinds(static kind => kind.Level == 0);

    /// <summary>The kinds that later Consul versions added. They need a state level.</summary>
    public static IReadOnlyList<string> Newer { get; } = ListKinds(static kind => kind.Level > 0);

    /// <summary>The kinds that secondary datacenters replicate from the primary datacenter.</summary>
    public static IReadOnlyList<string> Replicated { get; } = ListKinds(static kind => !kind.IsPrimaryOnly && !kind.IsDerived);

    /// <summary>Returns the declaration of a known kind.</summary>
    public static ConfigEntryAttribute GetDeclaration(string kind) => Get(kind).Declaration;

    internal static ConfigEntryKind Get(string kind) => s_byName[kind];

    /// <returns>Null if the kind is unknown.</returns>
    internal static ConfigEntryKind? Find(string kind) => s_byName.GetValueOrDefault(kind);

    private static string[] ListKinds(Func<ConfigEntryAttribute, bool> include) =>
        [.. s_declared.Select(static kind => kind.Declaration).Where(include).Select(static kind => kind.Kind)];
}
