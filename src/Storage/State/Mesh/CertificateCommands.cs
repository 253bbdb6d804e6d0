using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.State;

/// <summary>Applies the command that the leader writes for each leaf certificate it signs. Only advances the Raft index.</summary>
internal static class CertificateCommands
{
    public static bool TryApply(StateEdit edit, ulong index, ReadOnlySpan<byte> body, out object? result)
    {
        var reader = new MsgPackReader(body);
        string op = SystemRequestCodec.ReadOp(ref reader);
        edit.Operation = op;
        result = op == CALeafRequest.IncrementIndex ? index : new ApplyError($"Invalid CA operation '{op}'");
        return !reader.Failed;
    }
}
