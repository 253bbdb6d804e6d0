using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Federation;

/// <summary>Compares the mesh gateways of federation states.</summary>
internal static class FederationGateways
{
    public static bool AreSame(FederationState left, FederationState right) => Encode(left).SequenceEqual(Encode(right));

    private static ReadOnlySpan<byte> Encode(FederationState state)
    {
        var output = new ArrayBufferWriter<byte>();
        FederationStateCodec.Write(new MsgPackWriter(output), new FederationState { MeshGateways = state.MeshGateways });
        return output.WrittenSpan;
    }
}
