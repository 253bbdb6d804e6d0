using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>Encodes a command once, in the form of wire and log, and proposes it. Thread safe.</summary>
/// <param name="unchanged">Answers what needs no place in the log; null where everything gets one.</param>
internal sealed class CommandProposer(IConsensus consensus, UnchangedWrites? unchanged = null)
{
    /// <summary>A thread's buffer that grew larger is not kept.</summary>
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

    /// <summary>Any command, with the encoder for it.</summary>
    public ValueTask<ProposalResult> ProposeAsync<T>(T request, Action<T, IBufferWriter<byte>> encode) =>
        consensus.ProposeAsync(Encode(request, encode));

    private static byte[] Encode<T>(T request, Action<T, IBufferWriter<byte>> encode)
    {
        ArrayBufferWriter<byte> scratch = _scratch ??= new ArrayBufferWriter<byte>(4096);
        scratch.ResetWrittenCount();
        encode(request, scratch);
        if (scratch.Capacity > KeptScratch) _scratch = null;
        // The log entry keeps its bytes, so they are copied out once, at their exact size.
        return scratch.WrittenSpan.ToArray();
    }
}
