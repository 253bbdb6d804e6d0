using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>Writes a snapshot archive that servers of a lower state level can restore.</summary>
public static class DowngradedArchive
{
    /// <summary>Converts a snapshot, and proves by a trial restore that the result is usable. The output stays open.</summary>
    /// <returns>What was dropped or changed.</returns>
    /// <exception cref="InvalidDataException">The state is damaged, or cannot be restored after the conversion.</exception>
    public static async Task<IReadOnlyList<string>> WriteAsync(
        Stream output, ReadSnapshot snapshot, int level, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        // The archive declares the size ahead of the state, so the state is converted twice instead of being buffered.
        using var trial = new DowngradedState(snapshot.State, level);
        SnapshotReader.Read(trial);
        snapshot.State.Position = 0;
        using var state = new DowngradedState(snapshot.State, level);
        await SnapshotArchive.WriteAsync(output, snapshot.Meta with { Size = trial.BytesRead }, state, cancellation).ConfigureAwait(false);
        return trial.Warnings;
    }
}
