using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The most connections that a benchmark may open without exhausting a limit.</summary>
/// <param name="Reason">Names the limit and the remedy.</param>
internal sealed record ConnectionBudget(long Connections, string Reason)
{
    /// <summary>The connections that must remain available to other programs on this host.</summary>
    public const int Spare = 5;

    public const string HttpSetting = "limits.http_max_conns_per_client", RpcSetting = "limits.rpc_max_conns_per_client";

    private const int OwnFiles = 128;

    public static ConnectionBudget? ForOpenFiles() => CurrentPlatform.Host.ReadLimit(ProcessLimit.OpenFiles) is > 0 and long limit
        ? new(Math.Max(1, limit - OwnFiles), $"the open file limit is {limit}; raise it with \"ulimit -n\"") : null;

    public static ConnectionBudget? ForHttp(long limit) => limit <= 0 ? null : new(
        GetShare(limit), $"the agent accepts {limit} connections from this host, and other programs need some; raise {HttpSetting}");

    public static ConnectionBudget? ForRpc(long limit, int servers) => limit <= 0 ? null : new(
        GetShare(limit) * servers, $"each server accepts {limit} connections from this host, and its agent needs some; raise {RpcSetting}");

    /// <summary>Leaves a tenth of a limit, but at least 10 and at most 100 connections.</summary>
    private static long GetShare(long limit) => Math.Max(1, limit - Math.Clamp(limit / 10, 2 * Spare, 100));
}
