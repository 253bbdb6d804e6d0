using System.Runtime.CompilerServices;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Rpc;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>The configuration sources for the built-in proxy.</summary>
internal static class ProxyPlans
{
    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    /// <summary>Yields the static configuration from the command line flags.</summary>
    public static async IAsyncEnumerable<ProxyPlan> FromFlags(ProxyPlan plan)
    {
        await Task.CompletedTask;
        yield return plan;
    }

    /// <summary>Watches the proxy's service registration and yields a configuration on each change.</summary>
    public static async IAsyncEnumerable<ProxyPlan> FromAgent(
        ConsulClient client, string proxyId, ILogger logger, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var loop = new QueryLoop(s_backoff, TimeProvider.System, cancellation);
        string hash = "";
        string path = $"/v1/agent/service/{QueryText.EscapePath(proxyId)}";
        while (await loop.NextAsync())
        {
            Reply reply = await client.GetAsync(path, new QueryText().AddIf(hash.Length > 0, "hash", hash), cancellation);
            if (reply.TryRead(static response => new Read(ProxyPlan.From(response)), out Read? read, out string error))
            {
                loop.Pace(hasChanged: reply.ContentHash != hash);
                if (reply.ContentHash == hash) continue;
                hash = reply.ContentHash;
                loop.ResetBackoff();
                if (read.Plan is { } plan) yield return plan;
                else ProxyLog.NoProxy(logger, proxyId);
                continue;
            }

            ProxyLog.NotFollowed(logger, path, error);
            hash = "";
            loop.Fail();
        }

        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Returns the ID of the sidecar proxy registered for a service instance, or an error unless there is exactly one.</summary>
    public static async Task<(string Id, string? Error)> FindSidecarAsync(ConsulClient client, string instance)
    {
        Reply reply = await client.GetAsync("/v1/agent/services");
        if (!reply.TryRead(services => GetSidecars(services, instance), out string[]? ids, out string error))
            return ("", $"Failed looking up sidecar proxy info for {instance}: {error}");
        return ids switch
        {
            [var id] => (id, null),
            [] => ("", $"No sidecar proxy registered for {instance}"),
            _ => ("", $"More than one sidecar proxy registered for {instance}.\n"
                + $"    Start proxy with -proxy-id and one of the following IDs: {string.Join(", ", ids)}"),
        };
    }

    private static string[] GetSidecars(JsonElement services, string instance) =>
    [
        .. services.Members().Select(static member => member.Value)
            .Where(service => service.Text("Kind") == "connect-proxy"
                && service.Field("Proxy").Text("DestinationServiceID").Equals(instance, StringComparison.OrdinalIgnoreCase))
            .Select(static service => service.Text("ID")),
    ];

    private sealed record Read(ProxyPlan? Plan);
}
