using Consul.Fast.Net.Timers;

namespace Consul.Fast.Net.Yamux;

/// <summary>
/// A session's timer wheel entry. Dispatches to the thread pool, because handling a deadline may write to the connection.
/// </summary>
internal sealed class YamuxTimer(YamuxSession session) : TimerEntry, IThreadPoolWorkItem
{
    void IThreadPoolWorkItem.Execute() => session.OnDeadline();

    protected internal override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
}
