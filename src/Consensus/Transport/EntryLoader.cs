using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Transport;

/// <summary>Loads entries that are no longer in memory from the log, for the requests on one connection.</summary>
/// <param name="bytesMax">See <see cref="RaftTransportSettings.MaxLoadedBytes"/>.</param>
internal sealed class EntryLoader(ILogStore log, long bytesMax)
{
    /// <summary>The last index of a request that was shortened, until the core resumes from there; 0 for none.</summary>
    private ulong _cutAt;

    /// <summary>
    /// Returns a request's entries, or only a prefix if they are large. Returns null and an error if the log has changed since the request
    /// was created.
    /// </summary>
    public IReadOnlyList<LogEntry>? Load(AppendRequest request, out string error)
    {
        error = "";
        // After a shortened request, the peer rejects later entries until the core has handled the shortfall, so don't send them.
        if (_cutAt != 0 && request.PrevIndex > _cutAt) return [];
        _cutAt = 0;
        if (request.Entries is { } entries) return entries;
        var loaded = new LogEntry[request.Count];
        if (Read(request.PrevIndex + 1, loaded, out error) is not { } count) return null;
        // A later leader may have replaced some of these entries. Its term is always written to the log before its first entry.
        if (log.HardState.Term != request.Term)
        {
            error = "leadership was lost";
            return null;
        }

        if (count == loaded.Length) return loaded;
        _cutAt = request.PrevIndex + (ulong)count;
        return loaded[..count];
    }

    /// <summary>Fills the array up to the size limit and returns the count, or null if an entry is missing.</summary>
    private int? Read(ulong first, LogEntry[] entries, out string error)
    {
        error = "";
        long bytes = 0;
        try
        {
            for (int i = 0; i < entries.Length; i++)
            {
                if (!log.TryRead(first + (ulong)i, out LogEntry entry))
                {
                    error = $"failed to get log: index={first + (ulong)i} error=\"log not found\"";
                    return null;
                }

                bytes += entry.Data.Length;
                if (i > 0 && bytes > bytesMax) return i;
                entries[i] = entry;
            }

            return entries.Length;
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException)
        {
            error = "failed to get log: " + exception.Message;
            return null;
        }
    }
}
