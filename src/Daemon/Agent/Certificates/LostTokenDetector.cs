using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Decides when an <c>auto_config</c> client enrolls again because its agent token no longer exists, as after the restore of an older
/// snapshot. Each enrollment creates a token, so only the leader's reply counts, and attempts back off. Not thread safe.
/// </summary>
/// <param name="getIssuedToken">Returns the token from the servers, or null while the operator has set another agent token.</param>
/// <param name="getSyncRejection">Returns the error with which the servers rejected the last full sync, or null.</param>
internal sealed class LostTokenDetector(
    RpcServices servers, string datacenter, Func<string?> getIssuedToken, Func<string?> getSyncRejection, TimeProvider time)
{
    /// <summary>How often to call <see cref="ShouldEnrollAsync"/>, which sends no RPC while the agent syncs.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private Backoff _backoff = new(Interval, TimeSpan.FromMinutes(5));
    private long _attemptedAt;

    /// <summary>The time from the last attempt to the next.</summary>
    public TimeSpan Delay { get; private set; }

    /// <summary>Returns whether an attempt is due, and then counts it.</summary>
    public async Task<bool> ShouldEnrollAsync(CancellationToken cancellation)
    {
        if (getSyncRejection() is not { } rejection || !RpcErrors.IsTokenNotFound(rejection))
        {
            _backoff.Reset();
            return false;
        }

        if (time.GetElapsedTime(_attemptedAt) < Delay || getIssuedToken() is not { Length: > 0 } token) return false;
        var request = new TokenGetRequest
        {
            Datacenter = datacenter,
            TokenId = token,
            TokenIdType = TokenGetRequest.Secret,
            RequireConsistent = true,
            Cancellation = cancellation,
        };
        RpcResult<TokenResponse> found = await servers.CallAsync(AclTokenMethods.Read, request);
        if (found.Error is not null || found.Value.Token is not null) return false;
        (_attemptedAt, Delay) = (time.GetTimestamp(), _backoff.Next());
        return true;
    }
}
