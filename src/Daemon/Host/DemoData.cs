using Consul.Fast.Daemon.Cli.Demo;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server;

namespace Consul.Fast.Daemon.Host;

/// <summary>Writes the sample data of <c>agent -dev -demo</c> to the server in this process.</summary>
internal sealed class DemoData(RpcServices servers, AgentConfig config, TimeProvider time)
    : SampleData(config.Node.Datacenter, datacenterNumber: 1, config.Acl.Tokens.Master)
{
    /// <summary>Keeps the backoff short, because the leader usually needs only milliseconds.</summary>
    private static readonly TimeSpan s_retryHold = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan s_initializationTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Returns why a development agent with this configuration cannot start with the sample data, or null.</summary>
    public static string? Check(AgentConfig config)
    {
        // The sample data must never reach a real cluster.
        if (!config.Server.Enabled || config.Node.PrimaryDatacenter != config.Node.Datacenter)
            return "-demo requires the agent to be a server of the primary datacenter";
        if (!config.Connect.Enabled) return "-demo requires connect.enabled for its intentions";
        return config.Acl is { AppliedPolicy: "deny", Tokens.Master: "" }
            ? "-demo with default_policy = \"deny\" requires acl.tokens.initial_management" : null;
    }

    /// <exception cref="ConfigException">A write failed.</exception>
    protected override async Task CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        var held = new HoldTimer(s_retryHold, time, extension: s_initializationTimeout);
        RpcResult<TReply> result;
        while (IsLeaderInitializing((result = await servers.CallAsync(method, request)).Error) && !held.IsOver)
            await held.BackOffAsync(CancellationToken.None);
        if (result.Error is { } error) throw new ConfigException($"failed to write the -demo data: {error}");
    }

    /// <summary>A new leader serves requests before it has created the initial tokens and migrated the intentions.</summary>
    private static bool IsLeaderInitializing(string? error) =>
        error is not null && (error == IntentionGate.NotMigrated || RpcErrors.IsTokenNotFound(error) || RpcErrors.IsNoLeader(error));
}
