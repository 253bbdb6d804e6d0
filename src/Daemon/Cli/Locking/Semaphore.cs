using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Kv;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <summary>A semaphore slot. Each contender locks its own key to show that it is alive, and a shared key lists the holders.</summary>
internal sealed class Semaphore(ConsulClient client, string prefix, ulong limit, DistributedLockOptions options)
    : DistributedLock(client, options)
{
    private readonly string _key = GoPath.Join(prefix, LockCommand.KeyName);

    public override async Task<bool> CleanUpAsync()
    {
        (KvPair[] pairs, _) = await Keys.ListAsync(prefix, default, "failed to read prefix: ");
        SemaphoreEntry entry = Living(pairs);
        if (entry.Index == 0) return true;
        return entry.Holders.Count == 0 && await Keys.DeleteUnchangedAsync(_key, entry.Index, "failed to remove semaphore: ");
    }

    protected override void Define(Utf8JsonWriter session)
    {
        base.Define(session);
        session.WriteString("Behavior", "delete");
        // A failed node check would free the slot while the command may still run; see LockTimings.
        session.WriteStartArray("NodeChecks");
        session.WriteEndArray();
    }

    protected override async Task<bool> TakeAsync(WaitDeadline deadline, CancellationToken stop)
    {
        const string doing = "failed to make contender entry: ";
        if (!await Keys.AcquireAsync(OwnKey(), [], SemaphoreEntry.Flags, Session, doing))
            throw new CallFailedException(doing + "it is locked by another session");
        ulong index = 0;
        do
        {
            (KvPair[] pairs, ulong seen) = await Keys.ListAsync(prefix, new KeyWait(index, deadline.Left), "failed to read prefix: ", stop);
            SemaphoreEntry entry = Living(pairs);
            if (entry.Limit != limit)
                throw new CallFailedException($"semaphore limit conflict (lock: {entry.Limit}, local: {limit})");
            index = seen;
            if ((ulong)entry.Holders.Count >= limit) continue;
            entry.Holders.Add(Session);
            if (await SwapAsync(entry)) return true;
            // Another contender won the race. Re-read without blocking.
            index = 0;
        }
        while (!deadline.IsOver);
        return false;
    }

    protected override async Task GiveBackAsync()
    {
        SemaphoreEntry entry;
        do
        {
            (KvPair? pair, _) = await Keys.GetAsync(_key, default, "");
            entry = SemaphoreEntry.Read(pair, limit);
        }
        while (entry.Holders.Remove(Session) && !await SwapAsync(entry));
        await Keys.DeleteAsync(OwnKey(), "");
    }

    protected override async Task<(bool Held, ulong Index)> CheckHeldAsync(KeyWait wait, CancellationToken cancellation)
    {
        (KvPair[] pairs, ulong index) = await Keys.ListAsync(prefix, wait, "", cancellation);
        return (Living(pairs).Holders.Contains(Session), index);
    }

    private string OwnKey() => GoPath.Join(prefix, Session);

    private Task<bool> SwapAsync(SemaphoreEntry entry) =>
        Keys.SwapAsync(_key, entry.Encode(), SemaphoreEntry.Flags, entry.Index, "failed to update lock: ");

    /// <summary>Returns the shared entry with dead holders pruned.</summary>
    private SemaphoreEntry Living(KvPair[] pairs)
    {
        SemaphoreEntry entry = SemaphoreEntry.Read(Array.Find(pairs, pair => pair.Key == _key), limit);
        entry.Holders.IntersectWith(pairs.Select(static pair => pair.Session));
        return entry;
    }
}
