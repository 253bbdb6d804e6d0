using System.Diagnostics;
using System.Net;

namespace Consul.Fast.Net.Names;

/// <summary>
/// Resolves host names on a bounded set of dedicated threads, which exit when idle. The system resolver blocks for many seconds if a name
/// server is unresponsive, and .NET would run it on the shared thread pool. Each subsystem has its own resolver, so that one cannot delay
/// another. Thread safe.
/// </summary>
public sealed class NameResolver
{
    /// <summary>Maximum number of queued lookups. Further lookups fail immediately.</summary>
    internal const int WaitingMax = 4096;

    /// <summary>Ample for the system resolver and its plugins; only touched stack pages use memory.</summary>
    private const int StackBytes = 512 * 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Lookup> _inFlight = new(StringComparer.Ordinal);
    private readonly LookupQueue _queue;
    private readonly string _purpose;
    private readonly Func<string, NameLookupResult> _find;

    internal NameResolver(string purpose, int threads, Func<string, NameLookupResult>? find = null)
    {
        _purpose = purpose;
        _queue = new LookupQueue(threads);
        _find = find ?? SystemNames.Find;
    }

    /// <summary>The resolver for health checks, which have many names, any of which may be unresponsive.</summary>
    public static NameResolver Checks { get; } = new("checks", threads: 64);

    /// <summary>The resolver for the checks of nodes without an agent, whose names other hosts' users choose.</summary>
    public static NameResolver ExternalChecks { get; } = new("external checks", threads: 64);

    /// <summary>The resolver for join addresses and other agents.</summary>
    public static NameResolver Cluster { get; } = new("cluster", threads: 16);

    /// <summary>The resolver for the addresses of cluster peers, which other organizations choose.</summary>
    public static NameResolver Peers { get; } = new("peers", threads: 8);

    /// <summary>The resolver for DNS recursor addresses.</summary>
    public static NameResolver Recursors { get; } = new("recursors", threads: 2);

    /// <summary>The resolver for metrics sinks.</summary>
    public static NameResolver Telemetry { get; } = new("telemetry", threads: 4);

    /// <summary>Maximum time a caller waits, regardless of its own deadline.</summary>
    internal TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A lookup that takes longer than this is classified as slow.</summary>
    internal TimeSpan SlowAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Resolves a host name or IP literal. Concurrent calls for the same name share one lookup. Errors are returned in the result.
    /// </summary>
    /// <exception cref="OperationCanceledException">The caller cancelled the lookup.</exception>
    public async ValueTask<NameLookupResult> ResolveAsync(string host, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(host);
        if (IPAddress.TryParse(host, out IPAddress? literal)) return new NameLookupResult([literal], null);
        if (host.Length == 0) return NameLookupResult.Failed(host, "no such host");
        cancellation.ThrowIfCancellationRequested();
        if (Enter(host) is not { } lookup) return NameLookupResult.Failed(host, "too many names are being looked up");
        try
        {
            return await lookup.Result.WaitAsync(Limit, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return NameLookupResult.Failed(host, "i/o timeout");
        }
        finally
        {
            Leave(lookup);
        }
    }

    /// <summary>Joins the pending lookup for the host, or starts one. Returns null if the queue is full.</summary>
    private Lookup? Enter(string host)
    {
        Lookup? lookup, next;
        lock (_gate)
        {
            if (!_inFlight.TryGetValue(host, out lookup))
            {
                if (_queue.Waiting >= WaitingMax) return null;
                lookup = _queue.Add(host);
                _inFlight.Add(host, lookup);
            }

            lookup.Callers++;
            next = _queue.Take();
        }

        if (next is not null) Start(next);
        return lookup;
    }

    /// <summary>Unregisters a caller, and dequeues the lookup if no callers remain.</summary>
    private void Leave(Lookup lookup)
    {
        lock (_gate)
        {
            if (--lookup.Callers == 0 && _queue.Remove(lookup)) _inFlight.Remove(lookup.Host);
        }
    }

    private void Start(Lookup first)
    {
        try
        {
            new Thread(() => Run(first), StackBytes) { IsBackground = true, Name = $"names {_purpose}" }.UnsafeStart();
        }
        catch (OutOfMemoryException)
        {
            // The OS cannot create another thread; the next lookup will try again.
            End(first, wasSlow: false);
            first.Complete(NameLookupResult.Failed(first.Host, "no thread is left"));
        }
    }

    /// <summary>Runs lookups on a worker thread until the queue is empty.</summary>
    private void Run(Lookup first)
    {
        for (Lookup? lookup = first; lookup is not null;)
        {
            long start = Stopwatch.GetTimestamp();
            NameLookupResult result = _find(lookup.Host);
            End(lookup, Stopwatch.GetElapsedTime(start) > SlowAfter);
            lookup.Complete(result);
            lock (_gate) lookup = _queue.Take();
        }
    }

    private void End(Lookup lookup, bool wasSlow)
    {
        lock (_gate)
        {
            _queue.Ended(lookup, wasSlow);
            _inFlight.Remove(lookup.Host);
        }
    }
}
