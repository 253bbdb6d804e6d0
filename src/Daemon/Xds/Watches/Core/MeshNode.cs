using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Xds.Watches.Core;

/// <summary>The value of one query for one reader, with its edges in the <see cref="MeshGraph"/>.</summary>
/// <param name="compute">Null for a source, whose value is set from outside the graph.</param>
internal sealed class MeshNode(MeshQuery query, MeshReader reader, Func<IMeshSnapshot, object?>? compute)
{
    /// <summary>The <see cref="Value"/> of a source that was denied or is invalid. Readers get null instead.</summary>
    public static readonly object Rejected = new();

    public MeshQuery Query => query;

    public MeshReader Reader => reader;

    public Func<IMeshSnapshot, object?>? Compute => compute;

    public object? Value { get; set; }

    /// <summary>The message that readers get as a <see cref="ResourceException"/>, or null.</summary>
    public string? Error { get; set; }

    /// <summary>Whether this node, or a node that it depends on, is a source that still waits for its first result.</summary>
    public bool IsLoading { get; set; } = compute is null;

    public Freshness Freshness { get; set; } = compute is null ? Freshness.Current : Freshness.Outdated;

    public bool IsRefreshing { get; set; }

    public bool IsReleased { get; set; }

    /// <summary>The nodes that the last computation read, in the order of reading.</summary>
    public MeshNode[] Reads { get; set; } = [];

    /// <summary>Identifies the computation that last read this node, so that a repeated read adds no edge.</summary>
    public long LastComputation { get; set; }

    public HashSet<MeshNode> Readers { get; } = [];

    /// <summary>Null if only other nodes read this node.</summary>
    public HashSet<IMeshObserver>? Observers { get; set; }

    /// <summary>Stops a source.</summary>
    public IDisposable? Source { get; set; }
}

internal enum Freshness : byte
{
    Current,

    /// <summary>An indirect dependency has changed, which may or may not change a direct dependency.</summary>
    MaybeStale,

    /// <summary>A direct dependency has changed.</summary>
    Outdated,
}

/// <summary>Receives the results of one node.</summary>
internal interface IMeshObserver
{
    /// <summary>May be called with an unchanged result. Must not throw or call the graph.</summary>
    void Publish(object? value, string? error);
}

/// <summary>The effects of a <see cref="MeshGraph"/>. The methods must not throw or call the graph.</summary>
internal interface IMeshGraphHost
{
    /// <summary>Starts a source, whose results go to <see cref="MeshGraph.Set"/> until the returned object is disposed.</summary>
    IDisposable StartSource(MeshNode node);

    void Warn(string message);

    /// <summary>Reports that a computation threw something other than a <see cref="ResourceException"/>.</summary>
    void ReportBug(MeshQuery query, Exception exception);
}
