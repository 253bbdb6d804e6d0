using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Http;

/// <summary>Builds the HTTP interface settings from the agent's configuration.</summary>
internal static class HttpSettings
{
    public static HttpOptions From(AgentConfig config) => new()
    {
        Listeners =
        [
            .. config.Addresses.GetClientListeners(config.Addresses.Http).Select(address => Listener(address, config.Http.UnixSockets)),
            // As in Consul, a Unix socket never uses TLS, even if it is listed as an HTTPS address.
            .. config.Addresses.GetClientListeners(config.Addresses.Https).Select(address => Listener(address, config.Http.UnixSockets) with
            {
                IsEncrypted = address.EndPoint is not null,
            }),
        ],
        Http = config.Http with
        {
            ResponseHeaders = [.. config.Http.ResponseHeaders.Where(static header => HeaderText.IsName(header.Key))
                .Select(static header => KeyValuePair.Create(header.Key, HeaderText.Clean(header.Value)))],
        },
        ApiVersion = config.ApiVersion,
        Node = config.Node,
        Limits = config.Limits,
        MaxWatches = UsesMemoryBudget(config.Limits) ? MemoryBudget.Process.GetWatches(config.Server.Enabled) : long.MaxValue,
        LimitsTlsConnections = UsesMemoryBudget(config.Limits),
        Bodies = BodyQueue.Process,
        Acl = config.Acl,
        Ui = config.Ui,
    };

    /// <summary>An explicit connection limit, which is the same for all addresses, replaces the memory budget's limits.</summary>
    private static bool UsesMemoryBudget(LimitConfig limits) =>
        limits.HttpMaxConnectionsPerLoopbackClient > limits.HttpMaxConnectionsPerClient;

    private static HttpListenAddress Listener(ListenAddress address, UnixSocketConfig sockets) => address.UnixPath is { } path
        ? new HttpListenAddress { UnixPath = path, Mode = sockets.Mode, User = sockets.User, Group = sockets.Group }
        : new HttpListenAddress { EndPoint = address.EndPoint };
}
