using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Enables virtual IPs when they are first needed, so that a mesh that does not use them stays at state level 0. Thread safe.
/// </summary>
internal sealed partial class VirtualIpSwitch(IServerContext server, CommandProposer commands, ILogger logger)
{
    private const string TransparentMode = "transparent";

    /// <summary>The key that takes effect is written last.</summary>
    private static readonly string[] s_keys = [SystemMetadataEntry.GatewayVirtualIps, SystemMetadataEntry.VirtualIps];

    private string? _loggedError;

    public static bool IsNeededBy(NodeService? service) => service?.Proxy.Mode == TransparentMode;

    /// <summary>A synthetic node belongs to consul-k8s or consul-ecs, whose pods may resolve virtual IPs in any proxy mode.</summary>
    public static bool IsNeededBy(RegisterRequest request) => IsNeededBy(request.Service)
        || (request is { Service.Kind: ServiceKinds.ConnectProxy, NodeMeta: { } meta } && meta.TryGetValue("synthetic-node", out _));

    public static bool IsNeededBy(IConfigEntry entry) =>
        entry is ServiceConfigEntry { Mode: TransparentMode } or ProxyConfigEntry { Mode: TransparentMode };

    /// <returns>The error, or null if virtual IPs are enabled.</returns>
    public async ValueTask<string?> EnableAsync()
    {
        foreach (string key in s_keys)
        {
            if (server.Store.Current.HasVirtualIps) return null;
            var request = new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new SystemMetadataEntry(key, "true") };
            if (ProposalError.Describe(await commands.ProposeAsync(request)) is { } error) return error;
        }

        return null;
    }

    /// <summary>
    /// Enables virtual IPs after a successful write that uses transparent mode. The write is valid without them, so an error is only
    /// logged, and the next such write tries again.
    /// </summary>
    public async ValueTask EnableOrWarnAsync()
    {
        string? error = commands.Levels!.CheckOptional(ServiceVirtualIp.Feature) ?? await EnableAsync();
        if (error is not null && Interlocked.Exchange(ref _loggedError, error) != error) LogNotEnabled(logger, error);
    }

    [LoggerMessage(5594, LogLevel.Warning, "transparent proxies have no virtual IPs yet: error={Error}")]
    private static partial void LogNotEnabled(ILogger logger, string error);
}
