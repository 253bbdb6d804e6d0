using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Kv;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <summary>An exclusive lock on a key.</summary>
internal sealed class KeyLock(ConsulClient client, string key, DistributedLockOptions options) : DistributedLock(client, options)
{
    /// <summary>The flags value that marks a key as a lock.</summary>
    private const ulong Flags = 0x2ddccbc058a50c18;

    /// <summary>The retry interval during a lock-delay. Blocking queries do not wake when a lock-delay ends.</summary>
    private static readonly TimeSpan LockDelayRetryInterval = TimeSpan.FromSeconds(5);

    public override async Task<bool> CleanUpAsync()
    {
        (KvPair? pair, _) = await Keys.GetAsync(key, default, "failed to read lock: ");
        if (pair is null) return true;
        Check(pair);
        return pair.Session.Length == 0 && await Keys.DeleteUnchangedAsync(key, pair.ModifyIndex, "failed to remove lock: ");
    }

    protected override void Define(Utf8JsonWriter session)
    {
        base.Define(session);
        session.WriteString("LockDelay", $"{LockTimings.LockDelay.TotalSeconds}s");
    }

    protected override async Task<bool> TakeAsync(WaitDeadline deadline, CancellationToken stop)
    {
        ulong index = 0;
        do
        {
            (KvPair? pair, ulong seen) = await Keys.GetAsync(key, new KeyWait(index, deadline.Left), "failed to read lock: ", stop);
            if (pair is not null) Check(pair);
            if (pair?.Session == Session) return true;
            index = seen;
            if (pair is { Session.Length: > 0 }) continue;
            // Not cancellable, because we must know whether the lock was acquired.
            if (await Keys.AcquireAsync(key, [], Flags, Session, "failed to acquire lock: ")) return true;
            (pair, index) = await Keys.GetAsync(key, default, "", stop);
            if (pair is { Session.Length: > 0 }) continue;
            index = 0;
            if (!deadline.IsOver) await Task.Delay(deadline.Left < LockDelayRetryInterval ? deadline.Left : LockDelayRetryInterval, stop);
        }
        while (!deadline.IsOver);
        return false;
    }

    protected override Task GiveBackAsync() => Keys.ReleaseAsync(key, Flags, Session, "failed to release lock: ");

    protected override async Task<(bool Held, ulong Index)> CheckHeldAsync(KeyWait wait, CancellationToken cancellation)
    {
        (KvPair? pair, ulong index) = await Keys.GetAsync(key, wait, "", cancellation);
        return (pair?.Session == Session, index);
    }

    private static void Check(KvPair pair)
    {
        if (pair.Flags != Flags) throw new CallFailedException("Existing key does not match lock use");
    }
}
