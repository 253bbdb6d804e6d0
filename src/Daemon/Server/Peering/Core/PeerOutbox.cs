using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Consul.Fast.Daemon.Server.Peering.Wire;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>
/// The resources that a peer has not been sent yet, only the newest version of each. A resource stays queued even if it changes back,
/// because resources share nodes and service IDs, so the other resources of that time may have changed its rows at the importer.
/// </summary>
/// <param name="contentMax">The size above which a resource would make the peer end the stream.</param>
internal sealed class PeerOutbox(int contentMax)
{
    private readonly Dictionary<PeerResourceKey, Entry> _entries = [];
    private readonly Dictionary<string, PeerResourceKey> _byNonce = [];
    private readonly LinkedList<Entry> _queue = [];
    private ulong _lastNonce;

    public PeerProblems Problems { get; } = new();

    /// <summary>Queues a resource, unless it equals its last version. Other types precede the services, which depend on them.</summary>
    public void Offer(PeerResourceKey key, string id, ReadOnlySpan<byte> content)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(content, hash);
        UInt128 digest = BinaryPrimitives.ReadUInt128LittleEndian(hash);
        if (!_entries.TryGetValue(key, out Entry? entry)) _entries[key] = entry = new Entry(key);
        else if (entry.Digest == digest) return;
        (entry.Id, entry.Digest) = (id, digest);
        // A rejection of an earlier version no longer matters.
        _byNonce.Remove(entry.Nonce);
        if (content.Length > contentMax)
        {
            Dequeue(entry);
            Problems.Set(key, $"the {key} is not sent: it has {content.Length} bytes, and a peer accepts at most {contentMax}");
            return;
        }

        Problems.Clear(key);
        entry.Content = content.ToArray();
        entry.Position ??= key.Type == PeerResourceType.Service ? _queue.AddLast(entry) : _queue.AddFirst(entry);
    }

    /// <summary>Forgets a resource that is no longer exported, so that it is not sent.</summary>
    public void Withdraw(PeerResourceKey key)
    {
        if (!_entries.Remove(key, out Entry? entry)) return;
        Dequeue(entry);
        _byNonce.Remove(entry.Nonce);
        Problems.Clear(key);
    }

    /// <summary>Returns the next response, or null if everything has been sent.</summary>
    public PeerMessage.Response? Take()
    {
        if (_queue.First?.Value is not { } entry) return null;
        entry.Nonce = (++_lastNonce).ToString("x8", CultureInfo.InvariantCulture);
        _byNonce[entry.Nonce] = entry.Key;
        string url = PeerResourceKey.GetUrl(entry.Key.Type);
        var response = new PeerMessage.Response(entry.Nonce, url, entry.Id, url, entry.Content, PeerMessage.Response.Upsert);
        Dequeue(entry);
        return response;
    }

    /// <summary>Records the peer's reply to a response. A rejected resource is sent again only when it changes.</summary>
    public void Settle(PeerMessage.Request reply)
    {
        if (!_byNonce.TryGetValue(reply.Nonce, out PeerResourceKey key)) return;
        if (reply.Error is not { } error) Problems.Clear(key);
        else Problems.Set(key, $"the peer rejected the {key}: {UpsertErrors.GetReason(error, reply.Url, _entries[key].Id)}");
    }

    private void Dequeue(Entry entry)
    {
        if (entry.Position is { } position) _queue.Remove(position);
        (entry.Position, entry.Content) = (null, []);
    }

    private sealed class Entry(PeerResourceKey key)
    {
        public PeerResourceKey Key => key;

        public string Id { get; set; } = "";

        /// <summary>The hash of the newest version, whether or not it has been sent.</summary>
        public UInt128 Digest { get; set; }

        /// <summary>The nonce with which the resource was last sent.</summary>
        public string Nonce { get; set; } = "";

        public byte[] Content { get; set; } = [];

        /// <summary>Null unless the resource is queued.</summary>
        public LinkedListNode<Entry>? Position { get; set; }
    }
}
