using System.Buffers;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>The retained result of a write with a <see cref="WriteId"/>. It contains neither the request, its key nor its token.</summary>
[ConsulStruct]
internal sealed record WriteResult
{
    /// <summary>The position in its <see cref="WriteResultQueue"/>, starting at 1.</summary>
    [Field("Seq")]
    public ulong Sequence { get; init; }

    public ulong High { get; init; }

    public ulong Low { get; init; }

    [Field(OmitEmptyInMsgPack = true)]
    public ulong Fingerprint { get; init; }

    /// <summary>The value of <see cref="WriteResults.Clock"/> when the write was applied.</summary>
    public long Clock { get; init; }

    /// <summary>See <see cref="WriteResultValue"/>.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public byte[]? Value { get; init; }
}

/// <summary>Encodes the result of a command as a kind byte and its content. The most common result, null, stays null.</summary>
internal static class WriteResultValue
{
    public const int MaxBytes = 1024 * 1024;

    private const byte False = 0, True = 1, Text = 2, Error = 3, Transaction = 4, NotRetained = 5;

    private static readonly byte[] s_false = [False], s_true = [True], s_notRetained = [NotRetained];

    public static byte[]? Encode(object? result) => result switch
    {
        null => null,
        bool verdict => verdict ? s_true : s_false,
        string text => [Text, .. Encoding.UTF8.GetBytes(text)],
        ApplyError error when error.Message.Length <= MaxBytes => [Error, .. Encoding.UTF8.GetBytes(error.Message)],
        TxnResponse response => EncodeTransaction(response),
        _ => s_notRetained,
    };

    public static object? Decode(byte[]? value) => value switch
    {
        null or [] => null,
        [False or True] => ApplyResults.Of(value[0] == True),
        [Text, ..] => Encoding.UTF8.GetString(value.AsSpan(1)),
        [Error, ..] => new ApplyError(Encoding.UTF8.GetString(value.AsSpan(1))),
        [Transaction, ..] when CommandCodec.TryDecode(value.AsSpan(1), TxnResponseCodec.Read, out TxnResponse? response) => response,
        _ => new ApplyError(RpcErrors.ResultNotRetained),
    };

    private static byte[] EncodeTransaction(TxnResponse response)
    {
        // Reading a tree can return far more than the limit, which must not be encoded on the apply loop.
        long size = 0;
        foreach (TxnResult result in response.Results ?? []) size += (result.Kv?.Key.Length ?? 0) + (result.Kv?.Value?.Length ?? 0);
        if (size > MaxBytes) return s_notRetained;
        var encoded = new ArrayBufferWriter<byte>();
        TxnResponseCodec.Write(new MsgPackWriter(encoded), response);
        return encoded.WrittenCount > MaxBytes ? s_notRetained : [Transaction, .. encoded.WrittenSpan];
    }
}
