using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Applies a write at most once if its service validates it against the state, or generates a part of the reply. A retry runs through the
/// service again, which authorizes it. It then fails, either in validation or because the state machine rejects the repeated command, and
/// the failure is replaced with the first reply.
/// </summary>
internal static class ValidatedWrites
{
    /// <param name="write">Runs the write. Its success must come from proposing with the attempt, or from <see cref="SkipAsync"/>.</param>
    /// <param name="credential">What a retry must present to receive the reply; null for the request's token.</param>
    public static async ValueTask<RpcResult<TReply>> RunOnceAsync<TReply>(
        this CommandProposer commands, IIdentifiedWrite request, Func<WriteAttempt, ValueTask<RpcResult<TReply>>> write,
        string? credential = null)
    {
        if (request.WriteId is not { } id || commands.Envelopes is not { } envelopes) return await write(default);
        ulong caller = envelopes.HashCaller(id, credential ?? request.Token);
        // A retry can succeed without a command if the service forwards it to the primary datacenter.
        bool wasApplied = envelopes.IsApplied(id);
        RpcResult<TReply> result = await write(new WriteAttempt(id, caller));
        bool isFinal = result.Error is { } error ? RpcErrors.IsPermissionDenied(error) : !wasApplied;
        if (isFinal || envelopes.FindResult(id, caller) is not { } first) return result;
        return first.Value is TReply reply
            ? RpcResult<TReply>.Ok(reply) : RpcResult<TReply>.Fail(ProposalError.Describe(first) ?? RpcErrors.KeyReused);
    }

    /// <summary>
    /// Completes a write that has nothing to change. Unless the attempt is certainly the first and has no key, it still goes through the
    /// log: an earlier attempt may have made the change, and a later attempt must not.
    /// </summary>
    public static async ValueTask<RpcResult<TReply>> SkipAsync<TReply>(this CommandProposer commands, WriteAttempt attempt, TReply reply)
        where TReply : notnull
    {
        if (attempt.Id is not { MayBeRetry: true }) return RpcResult<TReply>.Ok(reply);
        ProposalResult result = await commands.ProposeAsync(new NoOpRequest(), attempt.Returning(reply));
        return ProposalError.Describe(result) is { } error ? RpcResult<TReply>.Fail(error) : RpcResult<TReply>.Ok(reply);
    }
}
