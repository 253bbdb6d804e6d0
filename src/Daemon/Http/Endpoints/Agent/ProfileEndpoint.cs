using System.Globalization;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Telemetry.Profiles;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>/debug/pprof/</c>. For every HTTP method, requires <c>operator:read</c> if ACLs are enabled, and <c>enable_debug</c> otherwise.
/// Serves the profiles that the process can collect itself, in Go's pprof format, and rejects the others with an explanation.
/// </summary>
internal sealed class ProfileEndpoint(Func<AgentConfig> config, AgentAuthorization authorization)
{
    private const int ProfileSecondsDefault = 30;
    private const int TraceSecondsDefault = 1;
    private const int SecondsMax = 24 * 60 * 60;

    private const string Index = """
        <html><head><title>/debug/pprof/</title></head><body>
        <a href="cmdline">cmdline</a> the command line<br>
        <a href="goroutine">goroutine</a> threads<br>
        <a href="heap">heap</a> memory in use<br>
        <a href="profile?seconds=30">profile</a> processor time by thread<br>
        <a href="trace?seconds=1">trace</a> the same profile, in place of a Go execution trace<br>
        </body></html>

        """;

    /// <summary>Profiles that only a Go process provides.</summary>
    private static readonly string[] s_foreign = ["allocs", "block", "mutex", "symbol", "threadcreate"];

    public void Map(RouteTable routes) => routes.Add("/debug/pprof/", "", HandleAsync);

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        exchange.Headers.Vary = "Accept-Encoding";
        if (authorization.IsEnabled)
        {
            // This endpoint does not reveal why access was denied.
            if (!(await authorization.ResolveAsync(exchange.Token())).Authorizer.MayRead(AccessResource.Operator))
            {
                exchange.Text(StatusCodes.Status403Forbidden, "");
                return;
            }
        }
        else if (!config().Node.EnableDebug)
        {
            exchange.Text(StatusCodes.Status401Unauthorized, AccessErrors.Disabled);
            return;
        }

        switch (exchange.Argument)
        {
            case "":
                exchange.Text(StatusCodes.Status200OK, Index, "text/html; charset=utf-8");
                break;
            case "cmdline":
                exchange.Text(StatusCodes.Status200OK, string.Join('\0', Environment.GetCommandLineArgs()));
                break;
            case "heap":
                // A full GC pauses the agent, so read permission alone must not cause one.
                if (exchange.Query.Get("gc") == "1" && config().Node.EnableDebug) GC.Collect();
                Send(exchange, ProcessProfiles.Heap());
                break;
            case "goroutine":
                Send(exchange, ProcessProfiles.Tasks());
                break;
            case "profile":
                await SendCpuAsync(exchange, ProfileSecondsDefault);
                break;
            case "trace":
                // There are no goroutines to trace; CPU time by thread is what the process can record over the interval.
                await SendCpuAsync(exchange, TraceSecondsDefault);
                break;
            case var name when s_foreign.Contains(name):
                string reason = $"this agent is a native .NET process and has no \"{name}\" profile";
                exchange.Error(StatusCodes.Status501NotImplemented, reason);
                break;
            default:
                exchange.Text(StatusCodes.Status404NotFound, "Unknown profile\n");
                break;
        }
    }

    private static async Task SendCpuAsync(HttpExchange exchange, int defaultSeconds)
    {
        bool isSpecified = double.TryParse(exchange.Query.Get("seconds"), CultureInfo.InvariantCulture, out double seconds) && seconds > 0;
        seconds = isSpecified ? Math.Min(seconds, SecondsMax) : defaultSeconds;
        try
        {
            Send(exchange, await ProcessProfiles.CpuAsync(TimeSpan.FromSeconds(seconds), exchange.Aborted));
        }
        catch (OperationCanceledException)
        {
            exchange.Abort();
        }
    }

    private static void Send(HttpExchange exchange, Profile profile) =>
        exchange.Bytes(StatusCodes.Status200OK, "application/octet-stream", ProfileWriter.Write(profile));
}
