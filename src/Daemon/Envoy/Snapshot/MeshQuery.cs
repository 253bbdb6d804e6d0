namespace Consul.Fast.Daemon.Envoy.Snapshot;

/// <summary>
/// Identifies a value in a snapshot. Equal queries share one value, so a query's members must be immutable and compare by value.
/// </summary>
internal abstract record MeshQuery;

/// <typeparam name="T">The type of the value, which is immutable.</typeparam>
internal abstract record MeshQuery<T> : MeshQuery
    where T : class;

/// <summary>
/// A value that is computed from other values. It is computed again when one of those changes, and its own readers are computed again only
/// if the new value does not equal the old one.
/// </summary>
internal abstract record DerivedQuery<T> : MeshQuery<T>
    where T : class
{
    /// <summary>A pure function of the query and the snapshot.</summary>
    /// <returns>Null while data that the value needs has not been loaded.</returns>
    /// <exception cref="ResourceException">The configuration cannot be expressed.</exception>
    public abstract T? Compute(IMeshSnapshot snapshot);
}
