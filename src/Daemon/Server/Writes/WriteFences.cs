using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Keeps an attempt that an agent has abandoned from taking effect after its retry has ended. A retry that Raft applies leaves its result,
/// which is enough. For any other retry, such as one that is denied, invalid or stopped by a lock delay, the leader logs a fence: the
/// write's ID with <see cref="WriteResults.Fence"/> as its result. A client may use an idempotency key again after such a rejection, so
/// its fence has an ID of its own, which stops only the attempts of one request. Used on the leader. Thread safe.
/// </summary>
internal sealed class WriteFences(IServerContext server, CommandProposer commands)
{
    /// <summary>Bounds the log entries of agents that have no permission to write. Beyond it, an agent retries later.</summary>
    private const int RejectionsPerSecond = 100, RejectionBurst = 2000;

    private readonly RateLimiter _rejections = new(RejectionsPerSecond, RejectionBurst, server.Time);

    private WriteResults Results => server.Store.WriteResults;

    /// <summary>Returns whether a fence stops an attempt. It does not if the attempt can receive the result of its key.</summary>
    public bool Stops(WriteId id) =>
        GetFenceId(id) is { } fence && Results.ContainsRetry(fence, out bool isFence) && isFence && !(id.HasKey && Results.Contains(id));

    /// <summary>Runs a retry whose earlier attempts may still arrive, and returns its result only when they can have no effect.</summary>
    public async ValueTask<RpcResult<TReply>> RunRetryAsync<TRequest, TReply>(
        WriteId id, TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> write)
    {
        RpcResult<TReply> result = await write(request);
        if (IsRetriedAgain(result.Error) || GetFenceId(id) is not { } fence || Results.ContainsRetry(fence, out _)) return result;
        if (!Results.Contains(id) && !_rejections.TryTake()) return RpcResult<TReply>.Fail(RpcErrors.RetryLater);
        // Without an age, the state machine accepts the fence of a retry that it rejects as too old.
        var attempt = new WriteAttempt(fence with { Age = 0, MayBeApplied = true }, Reply: WriteResults.Fence);
        if ((await commands.ProposeAsync(new NoOpRequest(), attempt)).Error is { } error) return RpcResult<TReply>.Fail(error);
        // If an earlier attempt was applied before the fence, the retry now finds that attempt's result.
        return Results.ContainsRetry(fence, out bool isFence) && !isFence ? await write(request) : result;
    }

    private static bool IsRetriedAgain(string? error) =>
        error is not null && (RetryRule.IsServerSpecific(error) || RetryRule.IsOutcomeUnknown(RpcOutcome.Rejected, error));

    /// <summary>Returns null for a key whose requests cannot be distinguished.</summary>
    private static WriteId? GetFenceId(WriteId id) => !id.HasKey ? id
        : id.Nonce == 0 ? null : new WriteId { High = id.High, Low = id.Low ^ id.Nonce, Owner = id.Owner };
}
