using Consul.Fast.Consensus;

namespace Consul.Fast.Storage.State;

/// <summary>A point-in-time view of everything that a snapshot contains.</summary>
internal sealed class StateCapture(
    StateTables tables, SavedWriteResults results, IReadOnlyList<KeyValuePair<ulong, ChunkedOperation>> chunks) : IStateCapture
{
    public StateTables Tables => tables;

    public SavedWriteResults Results => results;

    public IReadOnlyList<KeyValuePair<ulong, ChunkedOperation>> Chunks => chunks;

    public void WriteTo(Stream output, CancellationToken cancellation) => new SnapshotWriter(output, cancellation).Write(this);
}
