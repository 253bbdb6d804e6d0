using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Enrollment;

/// <summary>
/// The global DNS token of all hosts with a join token. In a cluster that uses join tokens, the primary datacenter's leader creates it, and
/// replaces it when it is deleted.
/// </summary>
internal sealed class SharedDnsToken(AclContext acl, ILogger logger) : ILeaderRoutine
{
    public const string Missing = "the shared DNS token does not exist yet; the primary datacenter's leader creates it if it runs 0.7.0 or "
        + $"later and the policy {JoinTokenRules.PolicyName} exists";

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_watchTimeout = TimeSpan.FromMinutes(10);

    private readonly BackgroundTask _task = new("shared DNS token", acl.Server.Time, logger);

    /// <summary>The accessor ID of the token that was found last, which saves a scan of all tokens.</summary>
    private volatile string? _accessor;

    /// <summary>Returns the token, or null if there is none. Thread safe.</summary>
    public AclToken? Find(WatchSet? watches)
    {
        ClusterState state = acl.State;
        if (_accessor is { } known && state.AclTokenByAccessor(known, watches).Value is { } token && IsShared(token)) return token;
        string? found = _accessor = state.FindAclTokens(IsShared).FirstOrDefault()?.AccessorId;
        return found is null ? null : state.AclTokenByAccessor(found, watches).Value;

        static bool IsShared(AclToken token) => token is { Local: false, Description: JoinTokenRules.DnsTokenDescription };
    }

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (acl.Routing is not { IsEnabled: true, IsPrimary: true }) return null;
        if (IsMissing(watches: null) && await CreateAsync() is { } error) return $"failed to create the shared DNS token: {error}";
        _task.Start([MaintainAsync], leadership);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private bool IsMissing(WatchSet? watches) =>
        (acl.Server.Config.Acl.JoinToken is not null || acl.State.AclPolicyByName(JoinTokenRules.PolicyName, watches).Value is not null)
        && Find(watches) is null;

    private async Task MaintainAsync(CancellationToken leadership)
    {
        var watches = new WatchSet();
        while (!leadership.IsCancellationRequested)
        {
            watches.Clear();
            ulong version = acl.State.Version;
            if (!IsMissing(watches))
            {
                await acl.Server.Store.Watches.WaitAsync(watches, version, s_watchTimeout, leadership);
            }
            else if (await CreateAsync() is { } error)
            {
                HostJoinLog.DnsTokenNotCreated(logger, error);
                await Task.Delay(s_retryInterval, acl.Server.Time, leadership);
            }
        }
    }

    private async ValueTask<string?> CreateAsync()
    {
        RpcResult<AclLink> policy = await new AgentPolicies(acl).EnsureDnsAsync();
        if (policy.Error is { } error) return error;
        var token = new AclToken { Description = JoinTokenRules.DnsTokenDescription, Policies = [policy.Value] };
        return (await new TokenWriter(acl).WriteAsync(token, attempt: default, isNew: true)).Error;
    }
}
