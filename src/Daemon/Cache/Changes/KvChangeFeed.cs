using System.Text;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Cache.Changes;

/// <summary>What the consumers of one upstream subscription have in common.</summary>
/// <param name="Key">The key or prefix, with one character per byte.</param>
internal readonly record struct KvFeedKey(string Datacenter, string Token, string Key, bool Recurse, bool AllowStale)
{
    public static KvFeedKey Create(KvChangesRequest request, string localDatacenter) => new(
        request.Datacenter.Length == 0 ? localDatacenter : request.Datacenter, request.Token, Encoding.Latin1.GetString(request.Key.Span),
        request.Recurse, request.AllowStale);

    public KvChangesRequest CreateRequest() => new()
    {
        Datacenter = Datacenter,
        Token = Token,
        Key = Encoding.Latin1.GetBytes(Key),
        Recurse = Recurse,
        AllowStale = AllowStale,
    };
}

/// <summary>The state of one upstream subscription, and the consumers that wait for it. Thread safe.</summary>
internal sealed class KvChangeFeed : SharedQuery<KvFeedKey>
{
    private readonly WatchSet _watches = new();
    private readonly ChangeSet _wakeup = new();
    private readonly WatchHub _hub;
    private readonly KvChangeRing _ring;
    private bool _wasRead = true;

    /// <param name="hub">Parks the consumers, under a topic that is unique to this feed.</param>
    /// <param name="start">The reply after which the subscription begins.</param>
    public KvChangeFeed(KvFeedKey key, WatchHub hub, RpcResult<KvChangeSet> start)
        : base(key)
    {
        _hub = hub;
        _ring = new KvChangeRing(start);
        byte[] topic = Guid.NewGuid().ToByteArray();
        _watches.AddKey(WatchTable.Kv, topic);
        _wakeup.Add(WatchTable.Kv, topic);
    }

    /// <summary>Returns whether a consumer is waiting, or has read since the previous call.</summary>
    public bool TakeUse()
    {
        lock (Gate)
        {
            bool isUsed = _wasRead || HasWaiters;
            _wasRead = false;
            return isUsed;
        }
    }

    /// <summary>Adds an upstream reply, and wakes the consumers unless it is empty.</summary>
    public void Add(in RpcResult<KvChangeSet> reply)
    {
        lock (Gate)
        {
            _ring.Add(reply);
            if (!reply.Value.IsEmpty) _hub.Publish(_wakeup, version: 0);
        }
    }

    /// <inheritdoc cref="KvChangeRing.Confirm"/>
    public void Confirm(ulong index)
    {
        lock (Gate) _ring.Confirm(index);
    }

    /// <summary>
    /// Waits for what follows a position. Returns an empty set when the wait ends, and null if the consumer must query the servers.
    /// </summary>
    public async ValueTask<RpcResult<KvChangeSet>?> NextAsync(ulong after, string view, TimeSpan wait, CancellationToken cancellation)
    {
        ValueTask<WakeReason> woken;
        lock (Gate)
        {
            RpcResult<KvChangeSet>? ready = Read(after, view);
            if (ready is not { Error: null, Value.IsEmpty: true } || wait <= TimeSpan.Zero) return ready;
            BeginWait();
            // The lock orders this wait with the next wakeup, so the hub needs no versions.
            woken = _hub.WaitAsync(_watches, seenVersion: 0, wait, cancellation);
        }

        await woken;
        EndWait();
        lock (Gate) return Read(after, view);
    }

    internal override void Shutdown() => End();

    /// <summary>The waiting consumers get the error. Without one, they query the servers.</summary>
    protected override void OnEnded()
    {
        lock (Gate) _hub.Publish(_wakeup, version: 0);
    }

    private RpcResult<KvChangeSet>? Read(ulong after, string view)
    {
        _wasRead = true;
        if (Error is not null) return RpcResult<KvChangeSet>.Fail(Error);
        return IsEnded ? null : _ring.Read(after, view);
    }
}
