namespace Consul.Fast.Consensus;

/// <summary>Stores a server's local snapshots, newest first, and retains a fixed number of them.</summary>
public interface ISnapshotStore
{
    /// <summary>Lists the complete snapshots, newest (highest term, then index) first.</summary>
    IReadOnlyList<SnapshotMeta> List();

    /// <summary>Returns an error, naming the file, for each existing snapshot that <see cref="List"/> omits.</summary>
    IReadOnlyList<string> FindDamage();

    /// <summary>The snapshot location, for use in messages.</summary>
    string Location { get; }

    /// <summary>
    /// Starts a snapshot. Data written to the sink becomes visible only after <see cref="ISnapshotSink.CommitAsync"/>. Disposing the sink
    /// without a commit discards the data.
    /// </summary>
    ISnapshotSink Create(ulong index, ulong term, ClusterConfiguration configuration, ulong configurationIndex);

    /// <summary>Opens a snapshot's state stream, which is verified as it is read.</summary>
    /// <exception cref="InvalidDataException">
    /// Thrown when a read reaches the first corrupt block. The message names the file and position.
    /// </exception>
    Stream Open(SnapshotMeta snapshot);

    /// <summary>Deletes a snapshot that must not be used. Does nothing if it is already gone.</summary>
    /// <exception cref="IOException">The snapshot could not be deleted.</exception>
    void Remove(SnapshotMeta snapshot);
}

/// <summary>A snapshot being written.</summary>
public interface ISnapshotSink : IAsyncDisposable
{
    Stream Stream { get; }

    /// <summary>Ends the writes, and opens what was written like <see cref="ISnapshotStore.Open"/>. The snapshot stays invisible.</summary>
    Stream OpenWritten();

    /// <summary>Makes the snapshot durable and visible, then deletes snapshots beyond the retention count.</summary>
    ValueTask<SnapshotMeta> CommitAsync();
}

/// <param name="Id"><c>term-index-milliseconds</c>, unique in its store.</param>
/// <param name="Index">Last entry that the state contains.</param>
/// <param name="Term">Term of the last entry.</param>
/// <param name="Configuration">The committed configuration at that point.</param>
/// <param name="ConfigurationIndex">Index of the configuration's log entry.</param>
/// <param name="Size">Size of the uncompressed state stream in bytes.</param>
public sealed record SnapshotMeta(
    string Id,
    ulong Index,
    ulong Term,
    ClusterConfiguration Configuration,
    ulong ConfigurationIndex,
    long Size);
