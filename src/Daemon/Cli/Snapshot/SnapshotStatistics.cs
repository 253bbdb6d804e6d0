using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Cli.Snapshot;

/// <summary>
/// Counts the records in a snapshot's state stream, which consists of a header followed by a type byte and a msgpack object per record. As
/// in Consul, the header's size is attributed to the first record.
/// </summary>
internal sealed class SnapshotStatistics(SnapshotMeta meta, KvBreakdown? kv)
{
    private const int FirstBuffer = 64 * 1024;

    private readonly Dictionary<CommandType, UsageCounter> _types = [];
    private byte[] _buffer = new byte[FirstBuffer];
    private int _start;
    private int _end;
    private long _counted;
    private long _taken;

    public SnapshotMeta Meta => meta;

    public KvBreakdown? Kv => kv;

    public long TotalBytes => _counted;

    public UsageCounter[] Types() => UsageCounter.Sorted(_types.Values);

    /// <summary>Reads the whole stream. Memory use is proportional to the largest record.</summary>
    /// <exception cref="InvalidDataException">The stream is empty or ends in the middle of a record.</exception>
    public async Task ReadAsync(Stream state, CancellationToken cancellation)
    {
        if (!await FillAsync(state, cancellation)) throw new InvalidDataException("the snapshot is empty");
        Take(await RecordAsync(0, state, cancellation));
        while (_start < _end || await FillAsync(state, cancellation))
        {
            int length = await RecordAsync(1, state, cancellation);
            Count(_buffer.AsSpan(_start, length));
            Take(length);
        }
    }

    /// <summary>Buffers the next msgpack object, which follows <c>prefix</c> bytes, and returns its length including the prefix.</summary>
    private async ValueTask<int> RecordAsync(int prefix, Stream state, CancellationToken cancellation)
    {
        while (true)
        {
            if (_end - _start > prefix)
            {
                var reader = new MsgPackReader(_buffer.AsSpan(_start + prefix, _end - _start - prefix));
                reader.Skip();
                if (!reader.Failed) return prefix + reader.Consumed;
            }

            if (!await FillAsync(state, cancellation)) throw new InvalidDataException($"snapshot truncated or damaged at byte {_taken}");
        }
    }

    private void Count(ReadOnlySpan<byte> record)
    {
        var type = (CommandType)record[0];
        long bytes = _taken + record.Length - _counted;
        if (!_types.TryGetValue(type, out UsageCounter? counter))
        {
            counter = new UsageCounter(GetName(type));
            _types.Add(type, counter);
        }

        counter.Add(bytes);
        _counted += bytes;
        if (kv is not null && type == CommandType.Kvs) kv.Add(GetKey(record[1..]), bytes);
    }

    private void Take(int length)
    {
        _start += length;
        _taken += length;
    }

    /// <summary>Appends more data to the buffer. Returns false at the end of the stream.</summary>
    private async ValueTask<bool> FillAsync(Stream state, CancellationToken cancellation)
    {
        _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
        _end -= _start;
        _start = 0;
        if (_end == _buffer.Length) Array.Resize(ref _buffer, _buffer.Length * 2);
        int read = await state.ReadAsync(_buffer.AsMemory(_end), cancellation);
        _end += read;
        return read > 0;
    }

    private static string GetKey(ReadOnlySpan<byte> entry)
    {
        var reader = new MsgPackReader(entry);
        for (int pairs = reader.ReadMapHeader(); pairs > 0 && !reader.Failed; pairs--)
        {
            if (reader.ReadKey().SequenceEqual("Key"u8)) return reader.ReadString();
            reader.Skip();
        }

        return "";
    }

    /// <summary>Returns Consul's display name for a record type.</summary>
    public static string GetName(CommandType type) => type switch
    {
        CommandType.Kvs => "KVS",
        CommandType.KvExpiry => "KVExpiry",
        CommandType.AclLegacy => "ACL",
        CommandType.CoordinateBatch => "CoordinateBatchUpdate",
        CommandType.AclBootstrap => "ACLBootstrap",
        CommandType.ConnectCa => "ConnectCA",
        CommandType.ConnectCaProviderState => "ConnectCAProviderState",
        CommandType.ConnectCaConfig => "ConnectCAConfig",
        CommandType.ConnectCaLeaf => "ConnectCALeaf",
        CommandType.ServiceVirtualIp => "ServiceVirtualIP",
        CommandType.FreeVirtualIp => "FreeVirtualIP",
        CommandType.PeeringWrite => "Peering",
        CommandType.TrustBundleWrite => "PeeringTrustBundle",
        CommandType.PeeringSecrets => "PeeringSecret",
        CommandType.AclTokenSet => "ACLToken",
        CommandType.AclTokenDelete => "ACLTokenDelete",
        CommandType.AclPolicySet => "ACLPolicy",
        CommandType.AclPolicyDelete => "ACLPolicyDelete",
        CommandType.AclRoleSet => "ACLRole",
        CommandType.AclRoleDelete => "ACLRoleDelete",
        CommandType.AclBindingRuleSet => "ACLBindingRule",
        CommandType.AclBindingRuleDelete => "ACLBindingRuleDelete",
        CommandType.AclAuthMethodSet => "ACLAuthMethod",
        CommandType.AclAuthMethodDelete => "ACLAuthMethodDelete",
        _ => Enum.IsDefined(type) ? type.ToString() : $"Unknown({(int)type})",
    };
}
