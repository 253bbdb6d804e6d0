using System.Buffers;
using System.Text;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Perf.Micro;

/// <summary>Sample RPC requests and responses, with header and body as sent on a stream.</summary>
internal static class RpcSamples
{
    public const ulong Seq = 123_456;

    public static readonly RpcName Ping = new(StatusMethods.Ping.Name);
    public static readonly RpcName Get = new(KvsMethods.Get.Name);
    public static readonly RpcName List = new(KvsMethods.List.Name);

    public static KeyRequest Key { get; } = new() { Datacenter = "dc1", Key = "service/leader"u8.ToArray() };

    public static QueryMeta Meta { get; } = new(123_456, TimeSpan.Zero, true);

    public static DirEntry Entry(int valueBytes, int number = 0) => new()
    {
        Key = Encoding.ASCII.GetBytes($"service/leader/{number}"),
        Value = new byte[valueBytes],
        Flags = 42,
        CreateIndex = 100_000,
        ModifyIndex = 123_456,
    };

    /// <summary>Encodes a list response with the given number of entries.</summary>
    public static byte[] ListResponse(int entries, int valueBytes)
    {
        var output = new ArrayBufferWriter<byte>();
        IReadOnlyList<KvRow> list = [.. Enumerable.Range(0, entries).Select(number => Entry(valueBytes, number))];
        RpcHeaders.WriteSuccess(output, Seq, List.EncodedField);
        KvsMethods.List.WriteReply(new MsgPackWriter(output), RpcResult<IReadOnlyList<KvRow>>.Ok(list, Meta));
        return output.WrittenSpan.ToArray();
    }
}
