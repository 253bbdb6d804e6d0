namespace Consul.Fast.Daemon.Rpc.Overload.Core;

/// <summary>The requests of one client in a <see cref="FairQueue{TKey}"/>. Exists only while one of them is unfinished.</summary>
internal sealed class Flow<TKey>(TKey key, TimeSpan createdAt)
{
    public TKey Key => key;

    /// <summary>The requests that have not started.</summary>
    public Queue<Ticket<TKey>> Waiting { get; } = new();

    /// <summary>The requests in flight that need a slot again.</summary>
    public Queue<Ticket<TKey>> Resuming { get; } = new();

    /// <summary>The number of requests that have started and not finished.</summary>
    public int InFlight { get; set; }

    public long BytesInFlight { get; set; }

    /// <summary>The number of requests that occupy a slot.</summary>
    public int Running { get; set; }

    /// <summary>When the flow last had its turn, or was created. Orders the flows for round robin.</summary>
    public TimeSpan ServedAt { get; set; } = createdAt;

    /// <summary>Since when the flow has had a backlog; null if it has none.</summary>
    public TimeSpan? BackloggedAt { get; set; }

    public TimeSpan ThrottledUntil { get; set; }

    /// <summary>When the flow may start its next request, if it is throttled.</summary>
    public TimeSpan NextStartAt { get; set; }

    /// <summary>The CPU time charged since the last review.</summary>
    public TimeSpan Work { get; set; }

    public long Rejected { get; set; }

    public bool IsThrottled(TimeSpan now) => now < ThrottledUntil;

    /// <summary>Returns how long the oldest waiting request has waited.</summary>
    public TimeSpan GetDelay(TimeSpan now) => Waiting.TryPeek(out Ticket<TKey>? oldest) ? now - oldest.ArrivedAt : TimeSpan.Zero;
}

/// <summary>One request's place in a <see cref="FairQueue{TKey}"/>. Only the queue sets its properties.</summary>
internal class Ticket<TKey>(RequestCost cost)
{
    public RequestCost Cost => cost;

    public Flow<TKey> Flow { get; set; } = null!;

    public TimeSpan ArrivedAt { get; set; }

    public TimeSpan StartedAt { get; set; }

    /// <summary>Since when the request has occupied a slot; null if it has none.</summary>
    public TimeSpan? RunningSince { get; set; }

    /// <summary>Whether the request started while its flow was throttled, so that its work delays the flow's next request.</summary>
    public bool IsPaced { get; set; }

    /// <summary>The part of <see cref="RequestCost.WorkMin"/> that the request has not yet spent in a slot.</summary>
    public TimeSpan PrepaidWork { get; set; }
}

/// <summary>The state of a flow with a backlog.</summary>
/// <param name="Delay">How long the oldest waiting request has waited.</param>
internal readonly record struct Backlog<TKey>(TKey Key, int Waiting, TimeSpan Delay, long Rejected, bool IsThrottled);
