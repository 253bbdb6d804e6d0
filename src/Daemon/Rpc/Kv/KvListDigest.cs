using System.Buffers;
using System.IO.Hashing;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Identifies the entries of a KV list. The digest is a sum, so a change updates it without the other entries.</summary>
internal static class KvListDigest
{
    public static ulong Compute(IReadOnlyList<KvRow> entries)
    {
        var encoded = new ArrayBufferWriter<byte>();
        ulong digest = 0;
        foreach (KvRow entry in entries)
        {
            encoded.ResetWrittenCount();
            KvRowCodec.Write(new MsgPackWriter(encoded), entry);
            digest = unchecked(digest + XxHash3.HashToUInt64(encoded.WrittenSpan));
        }

        return digest;
    }
}
