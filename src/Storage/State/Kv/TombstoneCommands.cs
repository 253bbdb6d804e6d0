using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Reaps tombstones. Advances no index, because any blocking query that could notice has long since timed out.</summary>
internal static class TombstoneCommands
{
    public static bool TryApply(StateEdit edit, ReadOnlySpan<byte> body, out object? result)
    {
        result = null;
        if (!CommandCodec.TryDecode(body, out TombstoneRequest? request)) return false;
        edit.Operation = request.Op;
        if (request.Op != TombstoneRequest.Reap)
        {
            result = new ApplyError($"Invalid Tombstone operation '{request.Op}'");
            return true;
        }

        var reaped = new List<byte[]>();
        foreach (ByteMapEntry<ulong> tombstone in edit.Tombstones.WithPrefix(default))
        {
            if (tombstone.Value <= request.ReapIndex) reaped.Add(tombstone.Key);
        }

        foreach (byte[] key in reaped) edit.Tombstones.Remove(key);
        return true;
    }
}
