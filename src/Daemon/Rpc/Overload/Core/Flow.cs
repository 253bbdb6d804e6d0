namespace Consul.Fast.Daemon.Rpc.Overload.Core;

/// <summary>The requests of one client in a <see cref="FairQueue{TKey}"/>. Exists only while one of them waits or runs.</summary>
internal sealed class Flow<TKey>(TKey key, TimeSpan createdAt)
{
    public TKey Key => key;

    public Queue<Ticket<TKey>> Waiting { get; } = new();

    public int Running { get; set; }

    /// <summary>When the flow last started a request, or was created. Orders the flows for round robin.</summary>
    public TimeSpan ServedAt { get; set; } = createdAt;

    /// <summary>Since when the flow has had a standing queue; null if it has none.</summary>
    public TimeSpan? BackloggedAt { get; set; }

    /// <summary>When the flow may start its next request, if it is throttled.</summary>
    public TimeSpan ResumesAt { get; set; }

    public long Rejected { get; set; }

    /// <summary>Returns how long the oldest waiting request has waited.</summary>
    public TimeSpan GetDelay(TimeSpan now) => Waiting.TryPeek(out Ticket<TKey>? oldest) ? now - oldest.ArrivedAt : TimeSpan.Zero;
}

/// <summary>One request's place in a <see cref="FairQueue{TKey}"/>. Only the queue sets its properties.</summary>
internal class Ticket<TKey>
{
    public TimeSpan ArrivedAt { get; set; }

    public TimeSpan StartedAt { get; set; }

    /// <summary>The flow for which the request occupies a slot; null before it starts and after the slot is freed.</summary>
    public Flow<TKey>? RunningIn { get; set; }
}

/// <summary>The state of a flow with a standing queue.</summary>
/// <param name="Delay">How long the oldest waiting request has waited.</param>
internal readonly record struct Backlog<TKey>(TKey Key, int Waiting, TimeSpan Delay, long Rejected, bool IsThrottled);
