using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Envoy.EscapeHatches;

/// <summary>
/// Requires <c>mesh:write</c> for escape hatches if <c>acl.restrict_escape_hatches</c> is set. Otherwise it logs the writes that the
/// setting would deny. Thread safe.
/// </summary>
internal sealed partial class EscapeHatchAuthorization(AclConfig config, TimeProvider time, ILogger logger)
{
    private readonly LogThrottle _warnings = LogThrottle.OncePer(TimeSpan.FromMinutes(1), time);

    /// <param name="state">
    /// The config entries, on a server. Agents merge them into their registrations, so their escape hatches need no further permission.
    /// </param>
    public bool Allows(Authorizer authorizer, NodeService service, ClusterState? state = null)
    {
        if (authorizer == Authorizer.ManageAll || service.Proxy is { Config: null, Upstreams: null, EnvoyExtensions: null }) return true;
        IEnumerable<EscapeHatchUse> uses = EscapeHatchUse.Find(service.Proxy);
        if (state is not null)
        {
            string name = service.Kind == ServiceKinds.ConnectProxy ? service.Proxy.DestinationServiceName : service.Service;
            uses = uses.Except(FindCentral(state, ConfigEntryKinds.ProxyDefaults, ConfigEntryKinds.Global))
                .Except(FindCentral(state, ConfigEntryKinds.ServiceDefaults, name));
        }

        return Allows(authorizer, "service", service.Service, uses);
    }

    public bool Allows(Authorizer authorizer, IConfigEntry entry) =>
        Allows(authorizer, entry.EntryKind, entry.Name, EscapeHatchUse.Find(entry));

    private static IEnumerable<EscapeHatchUse> FindCentral(ClusterState state, string kind, string name) =>
        EscapeHatchUse.Find(state.ConfigEntry(kind, name, watches: null).Value);

    private bool Allows(Authorizer authorizer, string kind, string name, IEnumerable<EscapeHatchUse> uses)
    {
        if (uses.FirstOrDefault().Name is not { } hatch || authorizer.MayWrite(AccessResource.Mesh)) return true;
        if (!config.RestrictEscapeHatches && _warnings.ShouldLog()) LogUnrestricted(logger, kind, name, hatch);
        return !config.RestrictEscapeHatches;
    }

    [LoggerMessage(5530, LogLevel.Warning, "a token without mesh:write set an Envoy escape hatch, which can run code in the proxy; "
        + "acl.restrict_escape_hatches denies this: kind={Kind} name={Name} setting={Setting}")]
    private static partial void LogUnrestricted(ILogger logger, string kind, string name, string setting);
}
