using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>What a token must allow for a configuration entry.</summary>
internal static class ConfigEntryAuthorization
{
    public static bool MayRead(Authorizer rights, string kind, string name) => kind switch
    {
        // They are for everybody who runs a proxy.
        ConfigEntryKinds.ProxyDefaults or ConfigEntryKinds.Mesh => true,
        ConfigEntryKinds.ServiceIntentions => rights.MayRead(AccessResource.Intention, name),
        _ => rights.MayRead(AccessResource.Service, name),
    };

    /// <summary>Whoever leads calls of a service elsewhere needs to know the services there.</summary>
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
