using Consul.Fast.Net;

namespace Consul.Fast.Consensus.Node;

/// <summary>Creates, commits and discards a snapshot on a work queue, because these steps sync files and directories.</summary>
internal sealed class QueuedSnapshotSink(ISnapshotSink sink, WorkQueue queue) : ISnapshotSink
{
    /// <summary>Writes to this stream block on disk I/O.</summary>
    public Stream Stream => sink.Stream;

    public static Task<ISnapshotSink> CreateAsync(ISnapshotStore store, SnapshotPosition position, WorkQueue queue) =>
        queue.RunAsync<ISnapshotSink>(() => new QueuedSnapshotSink(
            store.Create(position.Index, position.Term, position.Configuration.Configuration, position.Configuration.Index), queue));

    /// <summary>Blocks on disk I/O.</summary>
    public Stream OpenWritten() => sink.OpenWritten();

    public ValueTask<SnapshotMeta> CommitAsync() => new(queue.RunAsync(() => sink.CommitAsync().AsTask()).Unwrap());

    public ValueTask DisposeAsync() => new(queue.RunAsync(() => sink.DisposeAsync().AsTask()).Unwrap());
}
