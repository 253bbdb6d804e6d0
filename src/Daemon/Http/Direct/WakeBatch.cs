using System.Runtime.InteropServices;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// The watches that a thread has woken in its <see cref="WorkBatch"/>, which go on at its end. One runs its handler, and those behind it
/// that would write the same are sent its answer. Each step is done for all of them in a row, while its code is in the core's cache.
/// </summary>
internal sealed class WakeBatch : IThreadPoolWorkItem
{
    [ThreadStatic]
    private static WakeBatch? _ofThread;

    private readonly List<DirectWatch> _watches = [];
    private readonly SharedResponse _answer = new();

    /// <summary>Where a watch leaves its answer for others; null when there are none.</summary>
    public static SharedResponse? Answer => _ofThread is { _watches.Count: > 1 } woken ? woken._answer : null;

    /// <summary>False when the thread is in no batch.</summary>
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
            _watches[next++].GoOn();
            int first = next;
            while (next < _watches.Count && _watches[next].Fits(_answer)) next++;
            Share(CollectionsMarshal.AsSpan(_watches)[first..next]);
        }

        _watches.Clear();
        _answer.Forget();
    }

    private void Share(ReadOnlySpan<DirectWatch> watches)
    {
        foreach (DirectWatch watch in watches) watch.Send(_answer);
        foreach (DirectWatch watch in watches) watch.End(_answer);
        foreach (DirectWatch watch in watches) watch.GoOn();
    }
}
