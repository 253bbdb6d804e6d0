using System.Buffers;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Encodes the result of a write as a kind byte and its content. The most common result, null, stays null. A token loses its secret, and an
/// auth method its configuration, so that neither outlives its object.
/// </summary>
public static class WriteResultValue
{
    public const int MaxBytes = 1024 * 1024;

    private const byte False = 0, True = 1, Text = 2, Error = 3, Transaction = 4, NotRetained = 5;
    private const byte Token = 6, Policy = 7, Role = 8, BindingRule = 9, AuthMethod = 10, Rollback = 11;

    private static readonly byte[] s_false = [False], s_true = [True], s_notRetained = [NotRetained];

    /// <summary>Takes the place of a value that was evicted. A retry gets the same error as for a result above the limit.</summary>
    internal static byte[] Evicted => s_notRetained;

    /// <remarks>A transaction or rollback can return far more than the limit, which must not be encoded on the apply loop.</remarks>
    public static byte[]? Encode(object? result) => result switch
    {
        null => null,
        bool verdict => verdict ? s_true : s_false,
        string text => [Text, .. Encoding.UTF8.GetBytes(text)],
        ApplyError error when error.Message.Length <= MaxBytes => [Error, .. Encoding.UTF8.GetBytes(error.Message)],
        TxnResponse response when Measure(response) <= MaxBytes => Write(Transaction, response, TxnResponseCodec.Write),
        AclToken token => Write(Token, token with { SecretId = "" }, AclTokenCodec.Write),
        AclPolicy policy => Write(Policy, policy, AclPolicyCodec.Write),
        AclRole role => Write(Role, role, AclRoleCodec.Write),
        AclBindingRule rule => Write(BindingRule, rule, AclBindingRuleCodec.Write),
        AclAuthMethod method => Write(AuthMethod, method with { Config = null }, AclAuthMethodCodec.Write),
        KvRollbackResult rollback when rollback.Changes.Sum(static change => (long)change.Key.Length) <= MaxBytes =>
            Write(Rollback, rollback, KvRollbackResultCodec.Write),
        _ => s_notRetained,
    };

    internal static object? Decode(byte[]? value) => value switch
    {
        null or [] => null,
        [False or True] => ApplyResults.From(value[0] == True),
        [Text, ..] => Encoding.UTF8.GetString(value.AsSpan(1)),
        [Error, ..] => new ApplyError(Encoding.UTF8.GetString(value.AsSpan(1))),
        [Transaction, ..] => Read(value, TxnResponseCodec.Read),
        [Token, ..] => Read(value, AclTokenCodec.Read),
        [Policy, ..] => Read(value, AclPolicyCodec.Read),
        [Role, ..] => Read(value, AclRoleCodec.Read),
        [BindingRule, ..] => Read(value, AclBindingRuleCodec.Read),
        [AuthMethod, ..] => Read(value, AclAuthMethodCodec.Read),
        [Rollback, ..] => Read(value, KvRollbackResultCodec.Read),
        _ => new ApplyError(RpcErrors.ResultNotRetained),
    };

    private static long Measure(TxnResponse response)
    {
        long size = 0;
        foreach (TxnResult result in response.Results ?? []) size += (result.Kv?.Key.Length ?? 0) + (result.Kv?.Value?.Length ?? 0);
        return size;
    }

    private static byte[] Write<T>(byte kind, T result, Action<MsgPackWriter, T> write)
    {
        var encoded = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(encoded), result);
        return encoded.WrittenCount > MaxBytes ? s_notRetained : [kind, .. encoded.WrittenSpan];
    }

    private static object Read<T>(byte[] value, MsgPackCollections.ItemReader<T> read)
        where T : class =>
        CommandCodec.TryDecode(value.AsSpan(1), read, out T? result) ? result : new ApplyError(RpcErrors.ResultNotRetained);
}
