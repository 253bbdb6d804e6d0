using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Envoy.EscapeHatches;

/// <summary>Requires <c>mesh:write</c> for a new or changed escape hatch. Thread safe.</summary>
/// <remarks>
/// An agent's sync is exempt, because its escape hatches may come from the agent's files, and a denial would keep the proxy out of the
/// catalog. <c>acl.restrict_escape_hatches = true</c> also denies syncs and unchanged escape hatches, and <c>false</c> denies nothing.
/// </remarks>
internal sealed partial class EscapeHatchAuthorization(AclConfig config, TimeProvider time, ILogger logger)
{
    private readonly LogThrottle _warnings = LogThrottle.OncePer(TimeSpan.FromMinutes(1), time);

    /// <summary>Authorizes a registration with the local agent.</summary>
    /// <param name="replaced">The local service with the same ID.</param>
    public bool Allows(Authorizer authorizer, NodeService service, NodeService? replaced) => !NeedsCheck(authorizer, service)
        || Allows(authorizer, "service", service.Service, WithoutStored(Find(service), Find(replaced)));

    /// <summary>
    /// Authorizes a registration in the catalog. Agents merge config entries into their registrations, so the escape hatches of those
    /// entries need no further permission.
    /// </summary>
    /// <param name="mayBeSync">Whether the write may come from an agent's anti-entropy.</param>
    public bool Allows(Authorizer authorizer, string node, NodeService service, ClusterState state, bool mayBeSync = false)
    {
        if (!NeedsCheck(authorizer, service)) return true;
        string name = service.Kind == ServiceKinds.ConnectProxy ? service.Proxy.DestinationServiceName : service.Service;
        IEnumerable<EscapeHatchUse> uses = WithoutStored(Find(service), Find(state.NodeService(node, service.Id)))
            .Except(FindCentral(state, ConfigEntryKinds.ProxyDefaults, ConfigEntryKinds.Global))
            .Except(FindCentral(state, ConfigEntryKinds.ServiceDefaults, name));
        return Allows(authorizer, "service", service.Service, uses, mayBeSync);
    }

    /// <param name="replaced">The stored entry that the write selects.</param>
    public bool Allows(Authorizer authorizer, IConfigEntry entry, IConfigEntry? replaced = null) =>
        Allows(authorizer, entry.EntryKind, entry.Name, WithoutStored(EscapeHatchUse.Find(entry), EscapeHatchUse.Find(replaced)));

    private static bool NeedsCheck(Authorizer authorizer, NodeService service) =>
        authorizer != Authorizer.ManageAll && EscapeHatchUse.HasAny(service.Proxy);

    private static IEnumerable<EscapeHatchUse> Find(NodeService? service) => service is null ? [] : EscapeHatchUse.Find(service.Proxy);

    private static IEnumerable<EscapeHatchUse> FindCentral(ClusterState state, string kind, string name) =>
        EscapeHatchUse.Find(state.ConfigEntry(kind, name, watches: null).Value);

    private IEnumerable<EscapeHatchUse> WithoutStored(IEnumerable<EscapeHatchUse> uses, IEnumerable<EscapeHatchUse> stored) =>
        config.RestrictEscapeHatches is true ? uses : uses.Except(stored);

    private bool Allows(Authorizer authorizer, string kind, string name, IEnumerable<EscapeHatchUse> uses, bool mayBeSync = false)
    {
        if (uses.FirstOrDefault().Name is not { } hatch || authorizer.MayWrite(AccessResource.Mesh)) return true;
        if (config.RestrictEscapeHatches ?? !mayBeSync) return false;
        if (_warnings.ShouldLog()) LogUnrestricted(logger, kind, name, hatch);
        return true;
    }

    [LoggerMessage(5530, LogLevel.Warning, "a token without mesh:write set an Envoy escape hatch, which can run code in the proxy; "
        + "acl.restrict_escape_hatches = true denies this: kind={Kind} name={Name} setting={Setting}")]
    private static partial void LogUnrestricted(ILogger logger, string kind, string name, string setting);
}
