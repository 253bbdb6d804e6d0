using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Xds.Watches.Core;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>Loads the values of the queries that are not derived from other values.</summary>
internal interface IMeshSources
{
    /// <summary>Reports the query's value and its changes until cancelled. After an exception, it is called again with backoff.</summary>
    Task FollowAsync(MeshQuery query, MeshReader reader, ISourceSink sink, CancellationToken stop);
}

/// <summary>Receives the results of one source. Calls must not overlap; no method blocks.</summary>
internal interface ISourceSink
{
    /// <param name="value">Null if there is no value yet.</param>
    void Set(object? value);

    /// <summary>Drops the value, and makes <see cref="IMeshSnapshot.IsRejected"/> true until the next value.</summary>
    void Reject();

    /// <summary>Replaces the value with an error, which readers get as a <see cref="ResourceException"/>.</summary>
    void SetError(string error);

    /// <summary>Logs that an attempt to load the value has failed. The last value stays.</summary>
    void ReportFailure(string error);
}
