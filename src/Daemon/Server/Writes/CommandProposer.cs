using System.Buffers;
using System.Runtime.CompilerServices;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>Encodes a command once, in the format shared by the wire and the log, and proposes it to Raft. Thread safe.</summary>
/// <param name="unchanged">Completes no-op writes without a log entry; null to log every write.</param>
/// <param name="levels">Decides on commands that need a state level; null if this proposer is only used for commands of level 0.</param>
/// <param name="envelopes">Null if this proposer is only used for commands that have no write ID and change no keys.</param>
/// <param name="order">Null if no write of a client is ordered.</param>
internal sealed class CommandProposer(
    IConsensus consensus, UnchangedWrites? unchanged = null, StateLevelGate? levels = null, CommandEnvelopes? envelopes = null,
    WriteOrder? order = null)
{
    /// <summary>A per-thread scratch buffer is discarded if it grows beyond this size.</summary>
    private const int RetainedScratchMax = 1 << 20;

    [ThreadStatic]
    private static LevelBuffer? _scratch;

    public StateLevelGate? Levels => levels;

    public CommandEnvelopes? Envelopes => envelopes;

    public PendingEntries PendingEntries { get; } = new();

    /// <summary>Orders one of the leader's own writes with those of clients, which <see cref="Forwarding.LeaderWrites"/> orders.</summary>
    public ValueTask<WriteOrder.Turn> WaitForTurnAsync(ICommandRequest request) =>
        order?.WaitAsync(request, Authorizer.ManageAll) ?? default;

    /// <summary>
    /// Returns the result of an earlier attempt of a write, or null. A service needs this only if it would reject the retry because of what
    /// has happened since; proposing a retry also returns the first result.
    /// </summary>
    public ProposalResult? FindResult(IIdentifiedWrite request) => request.WriteId is { } id ? envelopes?.FindResult(id) : null;

    public ValueTask<ProposalResult> ProposeAsync<T>(T request, WriteAttempt attempt = default)
        where T : class, ICommandRequest => ProposeAsync(request, CommandCodec.Encode, attempt);

    /// <param name="encode">Replaces the declared encoder, for example to test the gate with a feature of another level.</param>
    public ValueTask<ProposalResult> ProposeAsync<T>(T request, Action<T, IBufferWriter<byte>> encode, WriteAttempt attempt = default)
        where T : class, ICommandRequest
    {
        RaftCommand<T> declared = RaftCommands.Get<T>();
        bool isLikelyUnchanged = declared.IsLikelyUnchanged is { } isLikely && unchanged?.State is { } state && isLikely(state, request);
        // The ID moves to the envelope.
        if (request is IIdentifiedWrite { WriteId: { } id } identified)
            (attempt, request) = (attempt with { Id = id }, (T)identified.WithWriteId(null));
        var write = new Submission(attempt, (request as IKeyWrite)?.Token, isLikelyUnchanged);
        LevelBuffer scratch = _scratch ??= new LevelBuffer();
        scratch.Reset();
        encode(request, scratch);
        if (scratch.Capacity > RetainedScratchMax) _scratch = null;
        // Only a client's key raises the level; an ID that an agent added never does.
        bool keyNeedsLevel = attempt.Id is { HasKey: true } && envelopes is not { IsAvailable: true };
        if (scratch.Highest.Level == 0 && !keyNeedsLevel) return SubmitAsync(scratch.WrittenSpan, write);
        bool isReplicated = declared.IsReplicated?.Invoke(request) ?? false;
        var needs = new LevelRequest(scratch.Required, scratch.Described, keyNeedsLevel, isReplicated, attempt.IsUnprivileged);
        return ProposeGatedAsync(request, encode, scratch.WrittenSpan.ToArray(), needs, write);
    }

    /// <summary>Proposes a command that asks for a state level. If only describing fields need it, it may go without them.</summary>
    private async ValueTask<ProposalResult> ProposeGatedAsync<T>(
        T request, Action<T, IBufferWriter<byte>> encode, byte[] command, LevelRequest needs, Submission write)
    {
        if (levels is null) throw new InvalidOperationException("A command with a state level or a key must pass the state level gate.");
        LevelDecision decision = await levels.DecideAsync(needs);
        if (decision.Error is not null) return new ProposalResult(0, null, decision.Error);
        if (needs.Described.Level > decision.Level)
        {
            var trimmed = new LevelBuffer(LevelOmission.DescribingFields, decision.Level);
            encode(request, trimmed);
            command = trimmed.WrittenSpan.ToArray();
        }

        if (decision.RaiseFor is not { } feature) return await SubmitAsync(command, write);
        if (await levels.FindFailureAsync(command, decision.Level) is { } failure) return failure;
        (_, string? error) = await levels.RaiseAsync(feature, RaiseCause.Write);
        return error is null ? await SubmitAsync(command, write) : new ProposalResult(0, null, error);
    }

    /// <param name="command">Copied into an array of the exact size, because the log entry retains its bytes.</param>
    private ValueTask<ProposalResult> SubmitAsync(ReadOnlySpan<byte> command, Submission write)
    {
        bool isInHistory = write.HistoryToken is not null && envelopes is { RecordsHistory: true };
        if (write.Attempt.Id is null && !isInHistory) return AppendAsync(command.ToArray(), write.IsLikelyUnchanged);
        if (envelopes is null) throw new InvalidOperationException("A write with an ID needs an envelope.");
        // Other agents can learn of the level before a new leader has applied it. They retry this error.
        if (!envelopes.IsAvailable) return new(new ProposalResult(0, null, RpcErrors.NoLeader));
        return isInHistory && write.HistoryToken is { Length: > 0 } token
            ? AppendWithAccessorAsync(envelopes, command.ToArray(), write, token)
            : AppendAsync(envelopes.Wrap(command, write.Attempt, accessor: ""), write.IsLikelyUnchanged);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<ProposalResult> AppendWithAccessorAsync(
        CommandEnvelopes wrapper, byte[] command, Submission write, string token)
    {
        string accessor = await wrapper.GetAccessorAsync(token);
        return await AppendAsync(wrapper.Wrap(command, write.Attempt, accessor), write.IsLikelyUnchanged);
    }

    private ValueTask<ProposalResult> AppendAsync(byte[] command, bool isLikelyUnchanged) =>
        isLikelyUnchanged ? unchanged!.ProposeAsync(command) : consensus.ProposeAsync(command);

    /// <summary>What is known about a command besides its bytes.</summary>
    /// <param name="HistoryToken">Null unless the command is an <see cref="IKeyWrite"/>.</param>
    private readonly record struct Submission(WriteAttempt Attempt, string? HistoryToken, bool IsLikelyUnchanged);
}
