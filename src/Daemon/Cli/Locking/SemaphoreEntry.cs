using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Kv;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <summary>The state of a semaphore, stored in the key that all contenders share.</summary>
/// <param name="Holders">The session IDs of the holders.</param>
/// <param name="Index">The key's modify index, for check-and-set, or 0 if the key does not exist.</param>
internal sealed record SemaphoreEntry(ulong Limit, SortedSet<string> Holders, ulong Index)
{
    /// <summary>The flags value that marks a key as part of a semaphore.</summary>
    public const ulong Flags = Rpc.KvLimits.SemaphoreFlags;

    /// <param name="pair">Null when there is no entry yet.</param>
    public static SemaphoreEntry Read(KvPair? pair, ulong limit)
    {
        if (pair is not null && pair.Flags != Flags) throw new CallFailedException("Existing key does not match semaphore use");
        if (pair is null || pair.Value.Length == 0)
            return new SemaphoreEntry(limit, new SortedSet<string>(StringComparer.Ordinal), pair?.ModifyIndex ?? 0);
        return Reply.CreateResponse(200, pair.Value).TryRead(
            root => Read(root, pair.ModifyIndex), out SemaphoreEntry? entry, out string error)
            ? entry : throw new CallFailedException($"lock decoding failed: {error}");
    }

    public byte[] Encode() => JsonBytes.EncodeObject(json =>
    {
        json.WriteNumber(nameof(Limit), Limit);
        json.WriteStartObject(nameof(Holders));
        foreach (string holder in Holders) json.WriteBoolean(holder, true);
        json.WriteEndObject();
    });

    private static SemaphoreEntry Read(JsonElement root, ulong index)
    {
        var holders = new SortedSet<string>(root.Members("Holders").Select(static holder => holder.Name), StringComparer.Ordinal);
        return new SemaphoreEntry(root.Number("Limit"), holders, index);
    }
}
