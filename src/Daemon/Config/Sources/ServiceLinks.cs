namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>
/// Recognizes the environment variables that Kubernetes gives a pod for each service of its namespace. Those of a service whose name starts
/// with <c>consul-fast</c> look like settings.
/// </summary>
internal static class ServiceLinks
{
    public static bool Matches(string name, string value) => IsAddress(name, value)
        || name.Contains("_SERVICE_PORT_", StringComparison.Ordinal)
        || name.Split('_') is [.., "SERVICE", "HOST" or "PORT"]
            or [.., "PORT", _, "TCP" or "UDP" or "SCTP"]
            or [.., "PORT", _, "TCP" or "UDP" or "SCTP", "PROTO" or "PORT" or "ADDR"];

    /// <summary>Matches <c>NAME_PORT=tcp://…</c>, the only such variable whose name can also be that of a setting.</summary>
    public static bool IsAddress(string name, string value) =>
        name.EndsWith("_PORT", StringComparison.Ordinal) && value.Split("://") is ["tcp" or "udp" or "sctp", _];
}
