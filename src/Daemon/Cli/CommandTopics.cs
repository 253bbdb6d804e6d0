namespace Consul.Fast.Daemon.Cli;

/// <summary>The top-level commands by task, in the order of the binary's help.</summary>
internal static class CommandTopics
{
    public static IReadOnlyList<(string Title, string[] Commands)> All { get; } =
    [
        ("Get started", ["agent", "init", "doctor", "demo", "systemd", "example"]),
        ("Services and health checks", ["catalog", "checks", "maint", "services"]),
        ("Keys, locks and events", ["event", "exec", "kv", "lock", "watch"]),
        ("Service mesh", ["config", "connect", "intention", "peering"]),
        ("Security", ["acl", "join-token", "keygen", "keyring", "login", "logout", "tls"]),
        ("Cluster operation", ["force-leave", "join", "leave", "members", "migrate", "operator", "reload", "snapshot", "validate"]),
        ("Diagnostics", ["bench", "debug", "info", "monitor", "rtt", "troubleshoot", "version"]),
    ];
}
