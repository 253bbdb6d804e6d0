using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

internal enum CheckKind
{
    None,
    Ttl,
    Http,
    Tcp,
    Grpc,
    Docker,
    Script,
    H2Ping,
    Udp,
    Alias,
}

/// <summary>Derives the kind of a check from the fields of its definition.</summary>
internal static class CheckKinds
{
    extension(CheckType check)
    {
        public bool IsScript => check.ScriptArgs is { Count: > 0 };

        public bool IsAlias => check.AliasNode.Length > 0 || check.AliasService.Length > 0;

        private bool HasInterval =>
            check.IsScript || check.Http.Length > 0 || check.Tcp.Length > 0 || check.Grpc.Length > 0 || check.H2Ping.Length > 0
            || check.Udp.Length > 0;

        /// <summary>The type name reported for the check; empty if no field determines a kind.</summary>
        public string TypeName =>
            check.Grpc.Length > 0 ? "grpc"
            : check.Http.Length > 0 ? "http"
            : check.TtlNs > 0 ? "ttl"
            : check.Tcp.Length > 0 ? "tcp"
            : check.IsAlias ? "alias"
            : check.IsScript && check.DockerContainerId.Length > 0 ? "docker"
            : check.IsScript ? "script"
            : check.H2Ping.Length > 0 ? "h2ping"
            : check.Udp.Length > 0 ? "udp"
            : "";

        /// <summary>
        /// The kind that selects the runner: the first match in this order, which differs from the order for <c>TypeName</c>.
        /// </summary>
        public CheckKind Kind =>
            check.TtlNs > 0 ? CheckKind.Ttl
            : check.Http.Length > 0 ? CheckKind.Http
            : check.Tcp.Length > 0 ? CheckKind.Tcp
            : check.Grpc.Length > 0 ? CheckKind.Grpc
            : check.IsScript && check.DockerContainerId.Length > 0 ? CheckKind.Docker
            : check.IsScript ? CheckKind.Script
            : check.H2Ping.Length > 0 ? CheckKind.H2Ping
            : check.Udp.Length > 0 ? CheckKind.Udp
            : check.IsAlias ? CheckKind.Alias
            : CheckKind.None;

        /// <summary>Returns the validation error, or null if the check can run.</summary>
        public string? Validate()
        {
            if (check.IntervalNs > 0 && check.TtlNs > 0) return "Interval and TTL cannot both be specified";
            if (check.Udp.Length > 0 && check.IntervalNs <= 0) return "Interval must be > 0 for Script, HTTP, H2PING, TCP, or UDP checks";
            if (check.HasInterval && check.IntervalNs <= 0) return "Interval must be > 0 for Script, HTTP, H2PING, or TCP checks";
            if (check.FailuresBeforeWarning > check.FailuresBeforeCritical)
                return "FailuresBeforeWarning can't be higher than FailuresBeforeCritical";
            if (check.HasInterval && check.IsAlias) return "Interval cannot be set for Alias checks";
            if (check.IsAlias && check.TtlNs > 0) return "TTL must be not be set for Alias checks";
            if (!check.HasInterval && !check.IsAlias && check.TtlNs <= 0) return "TTL must be > 0 for TTL checks";
            return check.OutputMaxSize < 0 ? "MaxOutputMaxSize must be positive" : null;
        }
    }

    /// <summary>Whether two definitions are equal. The initial status is irrelevant for a running check.</summary>
    public static bool SameDefinition(CheckType left, CheckType right) =>
        RecordComparison.Same(left.Status == right.Status ? left : left with { Status = right.Status }, right);
}
