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

    /// <summary>The watchers or clients for which a remedy is calculated, if a ramp has no maximum.</summary>
    private const int SuggestedLoad = 10_000;

    public static ConnectionBudget? ForOpenFiles() => CurrentPlatform.Host.ReadLimit(ProcessLimit.OpenFiles) is > 0 and long limit
        ? new(Math.Max(1, limit - OwnFiles), $"the open file limit is {limit}; raise it with \"ulimit -n\"") : null;

    public static ConnectionBudget? ForHttp(long limit, BenchFlags flags) => limit <= 0 ? null : Create(
        limit, agents: 1, flags, $"the agent accepts {limit} connections from one address, and other programs need some",
        static value => $"reload the agent with the value {value} for {HttpSetting}");

    public static ConnectionBudget? ForRpc(long limit, int servers, BenchFlags flags) => limit <= 0 ? null : Create(
        limit, servers, flags, $"each server accepts {limit} connections from one address, and its agent needs some",
        static value => $"reload all servers with the value {value} for {RpcSetting}");

    private static ConnectionBudget Create(long limit, int agents, BenchFlags flags, string cause, Func<long, string> describeSetting)
    {
        long perAddress = GetShare(limit) * agents, addresses = Math.Max(1, flags.Sources.Length), allowed = perAddress * addresses;
        long wanted = flags.ConnectionsNeeded ?? Math.Max(SuggestedLoad, 2 * allowed), value = Divide(wanted, agents * addresses);
        while (GetShare(value) * agents * addresses < wanted) value++;
        return new(allowed, $"{cause}; for {wanted:N0} connections, pass {Divide(wanted, perAddress):N0} addresses with -source-addr, "
            + $"or {describeSetting(value)}");

        static long Divide(long total, long parts) => (total + parts - 1) / parts;
    }

    /// <summary>Leaves a tenth of a limit, but at least 10 and at most 100 connections.</summary>
    private static long GetShare(long limit) => Math.Max(1, limit - Math.Clamp(limit / 10, 2 * Spare, 100));
}
