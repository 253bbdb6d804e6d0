using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Tracks which replicators are failing, for the replication status. Thread safe.</summary>
internal sealed class ReplicationFailures(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, string> _summaries = new(StringComparer.Ordinal);
    private GoTime _lastFailure;

    /// <summary>Records the outcome of a replicator's latest round.</summary>
    /// <param name="error">Null if the round succeeded.</param>
    public void Record(string replicator, ReplicationError? error)
    {
        lock (_gate)
        {
            if (error is null)
            {
                _summaries.Remove(replicator);
                return;
            }

            _summaries[replicator] = error.Summary;
            _lastFailure = GoTime.From(time.GetUtcNow().UtcDateTime).RoundToSecond();
        }
    }

    /// <summary>Returns the time of the last failure, and a text that lists the replicators that are still failing.</summary>
    public (GoTime LastFailure, string Message) Describe()
    {
        lock (_gate) return (_lastFailure, string.Join("; ", _summaries.Select(static pair => $"{pair.Key}: {pair.Value}")));
    }

    public void Clear()
    {
        lock (_gate)
        {
            _summaries.Clear();
            _lastFailure = default;
        }
    }
}
