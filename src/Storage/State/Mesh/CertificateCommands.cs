using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>Applies the command that the leader writes for each leaf certificate it signs. Only advances the Raft index.</summary>
internal static class CertificateCommands
{
    public static readonly RaftCommand<CALeafRequest> Command = new(CommandType.ConnectCaLeaf, CALeafRequestCodec.Write, Apply)
    {
        Metrics = ApplyMetric.PerOperation("fsm.ca.leaf", CALeafRequest.IncrementIndex),
        IsSkippable = true,
    };

    private static object Apply(StateEdit edit, ulong index, ReadOnlySpan<byte> body)
    {
        if (!CommandCodec.TryDecode(body, CALeafOperationCodec.Read, out CALeafOperation? request)) return RaftCommand.Malformed;
        edit.Operation = request.Op;
        return request.Op == CALeafRequest.IncrementIndex ? index : new ApplyError($"Invalid CA operation '{request.Op}'");
    }
}
