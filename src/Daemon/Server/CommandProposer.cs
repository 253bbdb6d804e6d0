using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>Encodes a command once, in the format shared by the wire and the log, and proposes it to Raft. Thread safe.</summary>
/// <param name="unchanged">Completes no-op writes without a log entry; null to log every write.</param>
internal sealed class CommandProposer(IConsensus consensus, UnchangedWrites? unchanged = null)
{
    /// <summary>A per-thread scratch buffer is discarded if it grows beyond this size.</summary>
    private const int KeptScratch = 1 << 20;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _scratch;

    public ValueTask<ProposalResult> ProposeAsync(RegisterRequest request) =>
        unchanged?.State is { } state && UnchangedCommands.IsLikely(state, request)
            ? unchanged.ProposeAsync(Encode(request, CommandCodec.Encode))
            : ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(DeregisterRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(KvsRequest request) =>
        unchanged?.State is { } state && UnchangedCommands.IsLikely(state, request)
            ? unchanged.ProposeAsync(Encode(request, CommandCodec.Encode))
            : ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(SessionRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(TombstoneRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(PreparedQueryRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(TxnRequest request) =>
        unchanged?.State is { } state && UnchangedCommands.IsLikely(state, request)
            ? unchanged.ProposeAsync(Encode(request, CommandCodec.Encode))
            : ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(AutopilotRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(SystemMetadataRequest request) => ProposeAsync(request, CommandCodec.Encode);

    public ValueTask<ProposalResult> ProposeAsync(IReadOnlyList<Coordinate> batch) => ProposeAsync(batch, CommandCodec.Encode);

    /// <summary>Proposes any command, using the given encoder.</summary>
    public ValueTask<ProposalResult> ProposeAsync<T>(T request, Action<T, IBufferWriter<byte>> encode) =>
        consensus.ProposeAsync(Encode(request, encode));

    private static byte[] Encode<T>(T request, Action<T, IBufferWriter<byte>> encode)
    {
        ArrayBufferWriter<byte> scratch = _scratch ??= new ArrayBufferWriter<byte>(4096);
        scratch.ResetWrittenCount();
        encode(request, scratch);
        if (scratch.Capacity > KeptScratch) _scratch = null;
        // The log entry retains its bytes, so copy them once into an array of the exact size.
        return scratch.WrittenSpan.ToArray();
    }
}
