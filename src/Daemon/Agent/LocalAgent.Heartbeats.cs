using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Agent;

/// <content>
/// Updates of TTL checks. Most applications send the next update only after the response, so an update waits for the disk and for the
/// servers only for a part of the TTL.
/// </content>
internal sealed partial class LocalAgent
{
    public const string SlowTtlWrite = "the result is in effect, but is not stored yet, because the agent's disk is slow";

    /// <summary>Separate from <see cref="Changes"/>, so that TTL updates do not wait for a backlog of registrations.</summary>
    private readonly WorkQueue _ttlWrites = new("agent-ttl");

    /// <summary>Ensures that TTL results are queued for persistence in the order in which they took effect.</summary>
    private readonly Lock _ttlOrder = new();

    /// <summary>The last write that was queued for each running TTL check. Guarded by <see cref="_ttlOrder"/>.</summary>
    private readonly ConditionalWeakTable<TtlCheck, TtlWrite> _lastTtlWrites = [];

    /// <summary>Sets the result of a TTL check. The result takes effect immediately; the task completes when it is persisted.</summary>
    /// <returns>Null, an error, or the warning <see cref="SlowTtlWrite"/>.</returns>
    public async Task<string?> UpdateTtlAsync(string checkId, string status, string output)
    {
        while (true)
        {
            int reloads = Volatile.Read(ref _reloads);
            if (reloads % 2 != 0) reloads = await changes.RunAsync(ReloadsEnded);
            if (checks.Ttl(checkId) is not { } ttl) return $"CheckID {GoText.Quote(checkId)} does not have associated TTL";
            Task<string?> saved;
            lock (_ttlOrder)
            {
                string stored = ttl.SetStatus(status, output);
                // Retry if the check was replaced or unloaded by a reload in the meantime, because the result was then lost.
                if (checks.Ttl(checkId) != ttl || Volatile.Read(ref _reloads) != reloads) continue;
                if (store is null) return null;
                string serviceId = state.Check(checkId)?.ServiceId ?? "";
                var result = new PersistedTtl(checkId, serviceId, stored, status, store.ComputeExpiry(ttl.Ttl));
                saved = _lastTtlWrites.TryGetValue(ttl, out TtlWrite? last) && last.TryInclude(result)
                    ? last.Saved : QueueTtlWrite(ttl, result, reloads);
            }

            await WaitAtMost(saved, Math.Min(ttl.Ttl.TotalSeconds / 10, 5));
            if (!saved.IsCompleted) return SlowTtlWrite;
            return await saved is { } error ? $"failed persisting state for check {GoText.Quote(checkId)}: {error}" : null;
        }
    }

    /// <summary>Syncs the result of a TTL check, unless the catalog has it. A slow sync continues in the background.</summary>
    public async Task SyncTtlAsync(string checkId)
    {
        if (state.IsCheckInSync(checkId) || checks.Ttl(checkId) is not { } ttl) return;
        Task synced = syncer.SyncChangesNowAsync(CancellationToken.None);
        await WaitAtMost(synced, Math.Clamp(ttl.Ttl.TotalSeconds / 4, 1, 60));
        if (synced.IsCompleted) await synced;
    }

    private ConfiguredTaskAwaitable WaitAtMost(Task task, double seconds) =>
        task.WaitAsync(TimeSpan.FromSeconds(seconds), checks.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Task RetryTtlWritesAsync()
    {
        List<Task> retries = [];
        lock (_ttlOrder)
        {
            foreach ((TtlCheck ttl, TtlWrite last) in _lastTtlWrites)
            {
                if (last.HasFailed && checks.Ttl(ttl.CheckId) == ttl)
                    retries.Add(QueueTtlWrite(ttl, last.Content, Volatile.Read(ref _reloads)));
            }
        }

        return Task.WhenAll(retries);
    }

    private Task<string?> QueueTtlWrite(TtlCheck ttl, PersistedTtl result, int reloads)
    {
        var queued = new TtlWrite(result, write => _ttlWrites.RunAsync(() =>
        {
            lock (_ttlOrder) write.Start();
            // The check may be deregistered while the write is queued; its file must not reappear then.
            return checks.Ttl(result.CheckId) is null && Volatile.Read(ref _reloads) == reloads
                ? null : Save(() => store?.SaveTtl(write.Content));
        }));
        _lastTtlWrites.AddOrUpdate(ttl, queued);
        return queued.Saved;
    }
}
