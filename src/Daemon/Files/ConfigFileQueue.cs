using Consul.Fast.Net;

namespace Consul.Fast.Daemon.Files;

/// <summary>The queue on which a running agent reads its configuration and certificate files.</summary>
internal static class ConfigFileQueue
{
    public static WorkQueue Shared { get; } = new("config-files");
}
