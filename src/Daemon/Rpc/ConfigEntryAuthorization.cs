using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>The ACL permissions required to read and write config entries.</summary>
internal static class ConfigEntryAuthorization
{
    public static bool MayRead(Authorizer rights, string kind, string name) => kind switch
    {
        // Every proxy needs these entries, so any token may read them.
        ConfigEntryKinds.ProxyDefaults or ConfigEntryKinds.Mesh => true,
        ConfigEntryKinds.ServiceIntentions => rights.MayRead(AccessResource.Intention, name),
        ConfigEntryKinds.JwtProvider => rights.MayWriteAny(AccessResource.Service) || rights.MayRead(AccessResource.Mesh),
        ConfigEntryKinds.HttpRoute or ConfigEntryKinds.TcpRoute or ConfigEntryKinds.InlineCertificate
            or ConfigEntryKinds.FileSystemCertificate or ConfigEntryKinds.ExportedServices => rights.MayRead(AccessResource.Mesh),
        _ => rights.MayRead(AccessResource.Service, name),
    };

    /// <summary>
    /// Returns whether the entry may be written. Routing a service's traffic to other services also requires read permission on those
    /// services.
    /// </summary>
    public static bool MayWrite(Authorizer rights, IConfigEntry entry) => entry.EntryKind switch
    {
        ConfigEntryKinds.ServiceDefaults => rights.MayWrite(AccessResource.Service, entry.Name),
        ConfigEntryKinds.ServiceRouter or ConfigEntryKinds.ServiceSplitter or ConfigEntryKinds.ServiceResolver =>
            rights.MayWrite(AccessResource.Service, entry.Name)
            && ConfigEntryRules.OtherServices(entry).All(service => rights.MayRead(AccessResource.Service, service)),
        ConfigEntryKinds.ServiceIntentions => rights.MayWrite(AccessResource.Intention, entry.Name),
        _ => rights.MayWrite(AccessResource.Mesh),
    };

    public static IReadOnlyList<IConfigEntry> Shown(ReplyFilter filter, IReadOnlyList<IConfigEntry> entries) => filter.Keep(
        entries, static (filter, entry) => MayRead(filter.Rights, entry.EntryKind, entry.Name), "config entry", static entry => entry.Name);
}
