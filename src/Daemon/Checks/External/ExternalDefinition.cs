using Consul.Fast.Daemon.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks.External;

/// <summary>Decides whether and how a definition from the catalog runs. Anyone who may write one service can supply it.</summary>
internal static class ExternalDefinition
{
    /// <summary>The check that only nodes with an agent have.</summary>
    public const string AgentCheckId = "serfHealth";

    /// <summary>The service that the instances of consul-esm register.</summary>
    public const string EsmService = "consul-esm";

    /// <summary>Starts the output of a check whose definition was rejected.</summary>
    public const string RejectedPrefix = "Not run: ";

    private const long DefaultIntervalNs = 30 * GoDuration.Second;

    /// <summary>Longer timeouts would let a few definitions occupy the slots for runs.</summary>
    private const long TimeoutMaxNs = GoDuration.Minute;

    /// <summary>Returns whether a definition needs something to run it. The owner of any other check updates it.</summary>
    public static bool NeedsRunner(HealthCheckDefinition definition) => IsProgram(definition) || HasSupportedTarget(definition)
        || definition.Udp.Length > 0 || definition.OsService.Length > 0;

    /// <summary>Returns why a definition must not run, or null.</summary>
    public static string? FindRejection(HealthCheckDefinition definition)
    {
        if (IsProgram(definition) || !HasSupportedTarget(definition)) return "only HTTP, TCP, gRPC and H2PING checks run without an agent";
        if (definition.Http.Length == 0) return null;
        if (CheckCredentials.HasPlaceholder(definition)) return "its credentials are hidden";
        // A server that ignores the body of a GET request reads it as a second request.
        return definition.Method is "" or "GET" or "HEAD" && definition.Body.Length == 0
            ? null : "an HTTP check without an agent must use GET or HEAD, and have no body";
    }

    public static bool IsRejection(string output) => output.StartsWith(RejectedPrefix, StringComparison.Ordinal);

    /// <summary>Converts a check from a file to the form that the catalog stores.</summary>
    public static HealthCheckDefinition FromCheckType(CheckType check) => new()
    {
        Http = check.Http,
        Header = check.Header,
        Method = check.Method,
        Body = check.Body,
        DisableRedirects = check.DisableRedirects,
        Tcp = check.Tcp,
        TcpUseTls = check.TcpUseTls,
        Grpc = check.Grpc,
        GrpcUseTls = check.GrpcUseTls,
        H2Ping = check.H2Ping,
        ScriptArgs = check.ScriptArgs,
        TlsServerName = check.TlsServerName,
        TlsSkipVerify = check.TlsSkipVerify,
        IntervalNs = check.IntervalNs,
        TimeoutNs = check.TimeoutNs,
        DeregisterCriticalServiceAfterNs = check.DeregisterCriticalServiceAfterNs,
    };

    /// <summary>Copies only the fields that are safe to run, so the result is never a script or Docker check.</summary>
    public static CheckType ToCheckType(HealthCheckDefinition definition) => new()
    {
        Http = definition.Http,
        Header = definition.Header,
        Method = definition.Method,
        DisableRedirects = definition.DisableRedirects,
        Tcp = definition.Tcp,
        TcpUseTls = definition.TcpUseTls,
        Grpc = definition.Grpc,
        GrpcUseTls = definition.GrpcUseTls,
        // H2PING always uses TLS, because the catalog does not distinguish H2PingUseTLS = false from an unset field.
        H2Ping = definition.H2Ping,
        TlsServerName = definition.TlsServerName,
        TlsSkipVerify = definition.TlsSkipVerify,
        IntervalNs = definition.IntervalNs > 0 ? Math.Max(definition.IntervalNs, GoDuration.Second) : DefaultIntervalNs,
        TimeoutNs = Math.Clamp(definition.TimeoutNs, 0, TimeoutMaxNs),
        DeregisterCriticalServiceAfterNs = definition.DeregisterCriticalServiceAfterNs,
    };

    private static bool IsProgram(HealthCheckDefinition definition) =>
        definition.ScriptArgs is { Count: > 0 } || definition.DockerContainerId.Length > 0;

    private static bool HasSupportedTarget(HealthCheckDefinition definition) =>
        definition.Http.Length > 0 || definition.Tcp.Length > 0 || definition.Grpc.Length > 0 || definition.H2Ping.Length > 0;
}
