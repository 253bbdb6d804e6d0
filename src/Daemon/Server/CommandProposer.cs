using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>Encodes a command once, in the format shared by the wire and the log, and proposes it to Raft. Thread safe.</summary>
/// <param name="unchanged">Completes no-op writes without a log entry; null to log every write.</param>
/// <param name="levels">Decides on commands that need a state level; null if this proposer is only used for commands of level 0.</param>
internal sealed class CommandProposer(IConsensus consensus, UnchangedWrites? unchanged = null, StateLevelGate? levels = null)
{
    /// <summary>A per-thread scratch buffer is discarded if it grows beyond this size.</summary>
    private const int KeptScratch = 1 << 20;

    [ThreadStatic]
    private static LevelBuffer? _scratch;

    public StateLevelGate? Levels => levels;

    public ValueTask<ProposalResult> ProposeAsync(RegisterRequest request) =>
        ProposeAsync(request, CommandCodec.Encode, unchanged?.State is { } state && UnchangedCommands.IsLikely(state, request));

    public ValueTask<ProposalResult> ProposeAsync(DeregisterRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(KvsRequest request) =>
        ProposeAsync(request, CommandCodec.Encode, unchanged?.State is { } state && UnchangedCommands.IsLikely(state, request));

    public ValueTask<ProposalResult> ProposeAsync(SessionRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(TombstoneRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(PreparedQueryRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(TxnRequest request) =>
        ProposeAsync(request, CommandCodec.Encode, unchanged?.State is { } state && UnchangedCommands.IsLikely(state, request));

    public ValueTask<ProposalResult> ProposeAsync(AutopilotRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(SystemMetadataRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(IReadOnlyList<Coordinate> batch) => ProposeAsync(batch, CommandCodec.Encode);

    /// <summary>Proposes any command, using the given encoder.</summary>
    public ValueTask<ProposalResult> ProposeAsync<T>(T request, Action<T, IBufferWriter<byte>> encode) =>
        ProposeAsync(request, encode, isLikelyUnchanged: false);

    private ValueTask<ProposalResult> ProposeAsync<T>(T request, Action<T, IBufferWriter<byte>> encode, bool isLikelyUnchanged)
    {
        LevelBuffer scratch = _scratch ??= new LevelBuffer();
        scratch.Reset();
        encode(request, scratch);
        if (scratch.Capacity > KeptScratch) _scratch = null;
        // The log entry retains its bytes, so copy them once into an array of the exact size.
        byte[] command = scratch.WrittenSpan.ToArray();
        return scratch.Highest.Level == 0 ? SubmitAsync(command, isLikelyUnchanged)
            : ProposeGatedAsync(request, encode, command, scratch.Required, scratch.Described, isLikelyUnchanged);
    }

    /// <summary>Proposes a command that needs a state level. If only describing fields need it, the command may go without them.</summary>
    private async ValueTask<ProposalResult> ProposeGatedAsync<T>(
        T request, Action<T, IBufferWriter<byte>> encode, byte[] command, StateFeature required, StateFeature described,
        bool isLikelyUnchanged)
    {
        if (levels is null) throw new InvalidOperationException($"{required.Max(described).Name} must pass the state level gate.");
        if (await levels.RequireAsync(required.Max(described), IsReplicated(request)) is { } error)
        {
            int level = levels.Level;
            if (!RpcErrors.IsStateLevel(error) || required.Level >= described.Level || required.Level > level)
                return new ProposalResult(0, null, error);
            levels.ReportTrimmed(error);
            var trimmed = new LevelBuffer(LevelOmission.DescribingFields, level);
            encode(request, trimmed);
            command = trimmed.WrittenSpan.ToArray();
        }

        return await SubmitAsync(command, isLikelyUnchanged);
    }

    private ValueTask<ProposalResult> SubmitAsync(byte[] command, bool isLikelyUnchanged) =>
        isLikelyUnchanged ? unchanged!.ProposeAsync(command) : consensus.ProposeAsync(command);

    /// <summary>Returns whether secondary datacenters replicate what the command stores.</summary>
    private static bool IsReplicated<T>(T request) =>
        request is AclTokenSetRequest or AclRoleSetRequest or AclPolicySetRequest or IntentionRequest
            or ConfigEntryRequest { Op: ConfigEntryRequest.Upsert or ConfigEntryRequest.UpsertCas };
}
