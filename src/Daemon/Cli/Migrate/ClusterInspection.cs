using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Daemon.Cli.Migrate;

/// <summary>What a snapshot shows to stop working. A running server's state is streamed, so its host needs no spare memory.</summary>
/// <param name="Problem">Why the cluster must not move; null if it may.</param>
/// <param name="KvBytes">The size that the KV store will have.</param>
internal sealed record ClusterInspection(
    SnapshotCompatibility Compatibility, string? Problem, IReadOnlyList<string> Notes, long KvBytes = 0)
{
    private const string Hint = "save a current snapshot and pass it with -snapshot";

    /// <summary>The result for a host that has no snapshot to inspect.</summary>
    public static ClusterInspection None => new(new(), Problem: null, Notes: []);

    /// <param name="isDataDirectory">
    /// Whether to read a server's Raft data, which may be outdated or missing, instead of a file that the user has named.
    /// </param>
    public static async Task<ClusterInspection> ReadAsync(string path, bool isDataDirectory, CancellationToken cancellation)
    {
        try
        {
            using ReadSnapshot snapshot = await SavedState.OpenAsync(path, PlatformFiles.GetTemporaryDirectory(path), cancellation);
            var compatibility = new SnapshotCompatibility();
            await using var state = new DowngradedState(snapshot.State, observer: compatibility.Observe);
            await state.CopyToAsync(Stream.Null, cancellation);
            List<string> notes = [.. snapshot.Warnings, .. state.Warnings, .. compatibility.Warnings, .. compatibility.Notes];
            if (isDataDirectory) notes.Add($"is taken from this server's Raft data; to include later changes, {Hint}");
            else if (notes.Count == 0 && compatibility.Error is null) notes.Add($"nothing in {path} will stop working");
            return new(compatibility, compatibility.Error, notes, SavedKeys.Measure(snapshot.State));
        }
        catch (Exception ex) when (ex is InvalidDataException or SnapshotFileException || GoErrors.IsFileError(ex))
        {
            string reason = ex is InvalidDataException or SnapshotFileException ? ex.Message : GoErrors.Reason(ex, path);
            return isDataDirectory
                ? None with { Notes = [$"was not inspected ({reason}); {Hint}"] }
                : None with { Problem = $"cannot read {path}: {reason}" };
        }
    }
}
