using System.Runtime.InteropServices;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// The blocking queries that a thread has woken during its <see cref="WorkBatch"/>; they resume at the end of the batch. One query renders
/// its response, which is shared with the following queries that would write the same bytes. Each step runs for all queries in a row,
/// so its code stays in the CPU cache.
/// </summary>
internal sealed class WakeBatch : IThreadPoolWorkItem
{
    [ThreadStatic]
    private static WakeBatch? _ofThread;

    private readonly List<DirectWatch> _watches = [];
    private readonly SharedResponse _response = new();

    /// <summary>Where a query stores its response for sharing; null if the batch has no other queries.</summary>
    public static SharedResponse? Response => _ofThread is { _watches.Count: > 1 } woken ? woken._response : null;

    /// <summary>Returns false if the thread is not in a batch.</summary>
    public static bool TryAdd(DirectWatch watch)
    {
        WakeBatch woken = _ofThread ??= new WakeBatch();
        if (woken._watches.Count == 0 && !WorkBatch.TryDefer(woken)) return false;
        woken._watches.Add(watch);
        return true;
    }

    void IThreadPoolWorkItem.Execute()
    {
        for (int next = 0; next < _watches.Count;)
        {
            _watches[next++].Resume();
            int first = next;
            while (next < _watches.Count && _watches[next].Fits(_response)) next++;
            Share(CollectionsMarshal.AsSpan(_watches)[first..next]);
        }

        _watches.Clear();
        _response.Forget();
    }

    private void Share(ReadOnlySpan<DirectWatch> watches)
    {
        foreach (DirectWatch watch in watches) watch.Send(_response);
        foreach (DirectWatch watch in watches) watch.End(_response);
        foreach (DirectWatch watch in watches) watch.Resume();
    }
}
