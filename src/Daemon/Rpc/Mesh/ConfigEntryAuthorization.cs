using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>The ACL permissions required to read and write config entries.</summary>
internal static class ConfigEntryAuthorization
{
    private static readonly Dictionary<string, (ReadRule Read, WriteRule Write)> s_rules = new(StringComparer.Ordinal)
    {
        [ConfigEntryKinds.ServiceDefaults] = (ReadRule.Service, WriteRule.Service),
        [ConfigEntryKinds.ProxyDefaults] = (ReadRule.AnyToken, WriteRule.Mesh),
        [ConfigEntryKinds.ServiceRouter] = (ReadRule.Service, WriteRule.ServiceAndTargets),
        [ConfigEntryKinds.ServiceSplitter] = (ReadRule.Service, WriteRule.ServiceAndTargets),
        [ConfigEntryKinds.ServiceResolver] = (ReadRule.Service, WriteRule.ServiceAndTargets),
        [ConfigEntryKinds.IngressGateway] = (ReadRule.Service, WriteRule.Mesh),
        [ConfigEntryKinds.TerminatingGateway] = (ReadRule.Service, WriteRule.Mesh),
        [ConfigEntryKinds.ServiceIntentions] = (ReadRule.Intention, WriteRule.Intention),
        [ConfigEntryKinds.Mesh] = (ReadRule.AnyToken, WriteRule.Mesh),
        [ConfigEntryKinds.ApiGateway] = (ReadRule.Service, WriteRule.Mesh),
        [ConfigEntryKinds.HttpRoute] = (ReadRule.Mesh, WriteRule.Mesh),
        [ConfigEntryKinds.TcpRoute] = (ReadRule.Mesh, WriteRule.Mesh),
        [ConfigEntryKinds.InlineCertificate] = (ReadRule.Mesh, WriteRule.Mesh),
        [ConfigEntryKinds.FileSystemCertificate] = (ReadRule.Mesh, WriteRule.Mesh),
        [ConfigEntryKinds.JwtProvider] = (ReadRule.MeshOrAnyServiceWrite, WriteRule.Mesh),
        [ConfigEntryKinds.ExportedServices] = (ReadRule.Mesh, WriteRule.Mesh),
        [ConfigEntryKinds.BoundApiGateway] = (ReadRule.Service, WriteRule.Denied),
    };

    private enum ReadRule
    {
        /// <summary>The rule of a kind that is not listed.</summary>
        Denied,

        /// <summary>For the entries that every proxy needs.</summary>
        AnyToken,
        Service,
        Intention,
        Mesh,
        MeshOrAnyServiceWrite,
    }

    private enum WriteRule
    {
        /// <summary>The rule of a derived kind, and of a kind that is not listed.</summary>
        Denied,
        Service,

        /// <summary>Routing a service's traffic to other services also requires read permission on those services.</summary>
        ServiceAndTargets,
        Intention,
        Mesh,
    }

    public static bool MayRead(Authorizer authorizer, string kind, string name) => s_rules.GetValueOrDefault(kind).Read switch
    {
        ReadRule.AnyToken => true,
        ReadRule.Service => authorizer.MayRead(AccessResource.Service, name),
        ReadRule.Intention => authorizer.MayRead(AccessResource.Intention, name),
        ReadRule.Mesh => authorizer.MayRead(AccessResource.Mesh),
        ReadRule.MeshOrAnyServiceWrite => authorizer.MayWriteAny(AccessResource.Service) || authorizer.MayRead(AccessResource.Mesh),
        _ => false,
    };

    /// <param name="replaced">The stored entry that the write selects. Its name may differ in case, and then has other rules.</param>
    public static bool MayWrite(Authorizer authorizer, IConfigEntry entry, IConfigEntry? replaced = null)
    {
        WriteRule rule = s_rules.GetValueOrDefault(entry.EntryKind).Write;
        return MayWrite(authorizer, rule, entry.Name)
            && (replaced is null || MayWrite(authorizer, rule, replaced.Name))
            && (rule != WriteRule.ServiceAndTargets
                || ConfigEntryRules.OtherServices(entry).All(service => authorizer.MayRead(AccessResource.Service, service)));
    }

    /// <summary>Names a permission that suffices to read all entries of a kind, for error messages.</summary>
    public static string DescribeRead(string kind) => s_rules.GetValueOrDefault(kind).Read switch
    {
        ReadRule.Intention => "intention:read on all services",
        ReadRule.Mesh or ReadRule.MeshOrAnyServiceWrite => "mesh:read",
        _ => "service:read on all services",
    };

    public static IReadOnlyList<IConfigEntry> Shown(ReplyFilter filter, IReadOnlyList<IConfigEntry> entries) => filter.Keep(
        entries, static (filter, entry) => MayRead(filter.Authorizer, entry.EntryKind, entry.Name), "config entry",
        static entry => entry.Name);

    private static bool MayWrite(Authorizer authorizer, WriteRule rule, string name) => rule switch
    {
        WriteRule.Service or WriteRule.ServiceAndTargets => authorizer.MayWrite(AccessResource.Service, name),
        WriteRule.Intention => authorizer.MayWrite(AccessResource.Intention, name),
        WriteRule.Mesh => authorizer.MayWrite(AccessResource.Mesh),
        _ => false,
    };
}
