using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>The option that delivers a sidecar's certificates by SDS, and its intentions by RDS or ECDS.</summary>
internal static class DynamicUpdates
{
    public const string Key = "envoy_dynamic_updates";
    public const string LeafSecret = "leaf";
    public const string RootsSecret = "roots";

    /// <summary>The first version that has ECDS for network filters.</summary>
    private const int OldestMinor = 28;

    public static bool IsEnabled(ProxyContext proxy)
    {
        // Gateways inherit the option from proxy-defaults, so it is no mistake there.
        if (proxy.Service.Kind != ServiceKinds.ConnectProxy) return false;
        bool? own = proxy.Config.OptionalFlag(Key);
        if (!(own ?? proxy.Snapshot.Agent.UsesDynamicUpdates)) return false;
        string? blocker = proxy.Version.Minor < OldestMinor ? $"needs Envoy 1.{OldestMinor}"
            : proxy.Config.Text(EscapeHatch.PublicListenerKey).Length > 0 ? $"cannot be combined with {EscapeHatch.PublicListenerKey}"
            : null;
        if (blocker is not null && own is not null) proxy.Warn($"ignoring {Key}, which {blocker}");
        return blocker is null;
    }

    /// <summary>
    /// Creates the config source of all secrets and rules. Envoy sends no subscription for a known secret with a different source. Without
    /// a timeout, a listener does not start before it has its secrets and rules.
    /// </summary>
    public static JsonObject CreateConfigSource() =>
        new() { ["ads"] = new JsonObject(), ["initial_fetch_timeout"] = "0s", ["resource_api_version"] = "V3" };

    /// <summary>Creates an <c>SdsSecretConfig</c>.</summary>
    public static JsonObject ReferToSecret(string name) => new() { ["name"] = name, ["sds_config"] = CreateConfigSource() };
}
