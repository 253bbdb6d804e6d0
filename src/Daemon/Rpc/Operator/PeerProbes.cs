using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc.Messages;

internal static class PeerProbes
{
    public static RegisterRequest ReadRegistration(ref MsgPackReader reader) => RegisterRequestCodec.Read(ref reader);
}
